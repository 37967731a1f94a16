package coterie.replication.api;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The results of the read checks of one bucket and setting. The component names are JSON fields of
 * a report.
 *
 * @param missedMillis the age of the oldest missed write, or {@link Freshness#NO_AGE}
 */
public record ReadCheckCount(
        Setting setting, long checked, long stale, long unknown, long missedMillis) {

    /** Enough for 200 buckets with two trials each. */
    public static final int MAX_SETTINGS = 600;

    /** A two-sided confidence of 95%. */
    private static final double Z = 1.96;

    /**
     * The reads that are counted together.
     *
     * @param w the bucket's, by which the reads are judged
     * @param trial whether {@code r} is not the reads' own, but one that the check has tried
     */
    public record Setting(String bucket, int n, int w, int r, boolean trial)
            implements Comparable<Setting> {

        /** Stands for the reads whose settings have found no room. No bucket has this name. */
        public static final Setting OTHER = new Setting("*", 0, 0, 0, false);

        private static final Comparator<Setting> ORDER =
                Comparator.comparing(Setting::bucket)
                        .thenComparing(Setting::trial)
                        .thenComparingInt(Setting::r)
                        .thenComparingInt(Setting::n)
                        .thenComparingInt(Setting::w);

        @Override
        public int compareTo(Setting other) {
            return ORDER.compare(this, other);
        }
    }

    public static ReadCheckCount of(Setting setting, Freshness freshness) {
        return new ReadCheckCount(
                setting,
                1,
                freshness.result() == Freshness.Result.STALE ? 1 : 0,
                freshness.result() == Freshness.Result.UNKNOWN ? 1 : 0,
                freshness.missedMillis());
    }

    /** Keeps this count's setting. */
    public ReadCheckCount plus(ReadCheckCount other) {
        return new ReadCheckCount(
                setting,
                checked + other.checked,
                stale + other.stale,
                unknown + other.unknown,
                Math.max(missedMillis, other.missedMillis));
    }

    /**
     * Adds this to the sums. Beyond {@link #MAX_SETTINGS}, it counts as other, or a trial not at
     * all.
     */
    public void addTo(Map<Setting, ReadCheckCount> sums) {
        if (sums.size() < MAX_SETTINGS || sums.containsKey(setting)) {
            sums.merge(setting, this, ReadCheckCount::plus);
        } else if (!setting.trial()) {
            sums.merge(
                    Setting.OTHER,
                    new ReadCheckCount(Setting.OTHER, checked, stale, unknown, missedMillis),
                    ReadCheckCount::plus);
        }
    }

    /** Returns one count for each setting, in their order. */
    public static List<ReadCheckCount> sum(List<ReadCheckCount> counts) {
        Map<Setting, ReadCheckCount> sums = new TreeMap<>();
        counts.forEach(count -> count.addTo(sums));
        return List.copyOf(sums.values());
    }

    /** The upper end of the Wilson interval of the share of reads that are stale or unknown. */
    public double upperBound() {
        double failures = (double) stale + unknown;
        double spread = Z * Math.sqrt(failures * (checked - failures) / checked + Z * Z / 4);
        return Math.min(1, (failures + Z * Z / 2 + spread) / (checked + Z * Z));
    }
}
