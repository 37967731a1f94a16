package coterie.cluster.status;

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
        Setting setting,
        long checked,
        long stale,
        long unknown,
        long missedMillis,
        Doubts doubts,
        Weights weights) {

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

    /**
     * The checks by their {@link Freshness.Doubt}. The other unknown ones had a silent quorum.
     *
     * @param weakerWrite the checks that were made unknown by {@link #withDoubtsAsUnknown}
     * @param open the checks that count as fresh, unless a caller has weakened a write
     */
    public record Doubts(long silentPrimary, long weakerWrite, long open) {
        public static final Doubts NONE = new Doubts(0, 0, 0);

        Doubts plus(Doubts other) {
            return new Doubts(
                    silentPrimary + other.silentPrimary,
                    weakerWrite + other.weakerWrite,
                    open + other.open);
        }
    }

    /**
     * The numbers of reads for which the checks stand.
     *
     * @param squares the sum of each check's weight squared
     */
    public record Weights(double all, double squares, double stale, double unknown, double open) {

        Weights plus(Weights other) {
            return new Weights(
                    all + other.all,
                    squares + other.squares,
                    stale + other.stale,
                    unknown + other.unknown,
                    open + other.open);
        }
    }

    /** Counts one read, which was checked with this probability in percent. */
    public static ReadCheckCount of(Setting setting, Freshness freshness, int percent) {
        long stale = freshness.result() == Freshness.Result.STALE ? 1 : 0;
        long unknown = freshness.result() == Freshness.Result.UNKNOWN ? 1 : 0;
        long silent = freshness.doubt() == Freshness.Doubt.SILENT_PRIMARY ? 1 : 0;
        long open = freshness.doubt() == Freshness.Doubt.WEAKER_WRITE ? 1 : 0;
        double weight = 100.0 / Math.max(1, percent);
        return new ReadCheckCount(
                setting,
                1,
                stale,
                unknown,
                freshness.missedMillis(),
                new Doubts(silent, 0, open),
                new Weights(
                        weight, weight * weight, weight * stale, weight * unknown, weight * open));
    }

    ReadCheckCount withDoubtsAsUnknown() {
        return new ReadCheckCount(
                setting,
                checked,
                stale,
                unknown + doubts.open,
                missedMillis,
                new Doubts(doubts.silentPrimary, doubts.weakerWrite + doubts.open, 0),
                new Weights(
                        weights.all,
                        weights.squares,
                        weights.stale,
                        weights.unknown + weights.open,
                        0));
    }

    /** Keeps this count's setting. */
    public ReadCheckCount plus(ReadCheckCount other) {
        return new ReadCheckCount(
                setting,
                checked + other.checked,
                stale + other.stale,
                unknown + other.unknown,
                Math.max(missedMillis, other.missedMillis),
                doubts.plus(other.doubts),
                weights.plus(other.weights));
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
                    new ReadCheckCount(
                            Setting.OTHER, checked, stale, unknown, missedMillis, doubts, weights),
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
        return Math.min(1, intervalEnd(Z));
    }

    /**
     * How many more fresh reads would bring the upper bound down to this share. Returns 0 if the
     * interval already lies on one side of it.
     */
    public long readsToDecide(double share) {
        if (upperBound() <= share || intervalEnd(-Z) > share) {
            return 0;
        }
        // The interval ends at the share if (n·share − failures)² = Z²·n·share·(1 − share).
        double half = failures() + Z * Z * (1 - share) / 2;
        double size = (half + Math.sqrt(half * half - failures() * failures())) / share;
        return (long) Math.ceil((size / effectiveSize() - 1) * weights.all);
    }

    private double intervalEnd(double z) {
        double size = effectiveSize();
        double variance = Math.max(0, failures() * (size - failures()) / size);
        return (failures() + z * z / 2 + z * Math.sqrt(variance + z * z / 4)) / (size + z * z);
    }

    /** The number of checks with equal weights that would tell as much (Kish, 1965). */
    public double effectiveSize() {
        return weights.all * weights.all / weights.squares;
    }

    private double failures() {
        return effectiveSize() * (weights.stale + weights.unknown) / weights.all;
    }
}
