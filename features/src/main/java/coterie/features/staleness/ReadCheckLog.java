package coterie.features.staleness;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.status.Freshness;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * The results of a shard's read checks in the last {@value #WINDOW_MINUTES} minutes, and what
 * limits their meaning: the members that were silent in that time, and the buckets that had writes
 * with a weaker quorum.
 */
public final class ReadCheckLog {

    public static final int WINDOW_MINUTES = 15;

    static final int MAX_WEAKENED = 200;

    private static final long MINUTE_NANOS = 60_000_000_000L;

    private final LongSupplier nanoClock;
    private final long originNanos;
    private final SortedMap<Long, Map<ReadCheckCount.Setting, ReadCheckCount>> byMinute =
            new TreeMap<>();

    private final Map<String, Long> weakenedInMinute = new TreeMap<>();
    private final Map<NodeId, Long> silentInMinute = new TreeMap<>();
    private final ReadCheckSampler sampler = new ReadCheckSampler();

    public ReadCheckLog(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.originNanos = nanoClock.getAsLong();
    }

    /** See {@link ReadCheckSampler#nextPercent}. */
    int nextPercent(String bucket, int configuredPercent) {
        return sampler.nextPercent(bucket, configuredPercent, minute());
    }

    /**
     * @param percent the probability with which the read was checked
     */
    void add(ReadCheckCount.Setting setting, Freshness freshness, int percent) {
        ReadCheckCount.of(setting, freshness, percent)
                .addTo(byMinute.computeIfAbsent(dropOldMinutes(), _ -> new TreeMap<>()));
    }

    /** Checks under one kind of quorum say nothing about another, so a bucket's counts restart. */
    public void onMetadataChanged(ClusterMetadata before, ClusterMetadata after) {
        for (Map<ReadCheckCount.Setting, ReadCheckCount> counts : byMinute.values()) {
            counts.keySet()
                    .removeIf(setting ->
                            before.bucket(setting.bucket()).kind()
                                    != after.bucket(setting.bucket()).kind());
        }
    }

    void onSilent(NodeId member) {
        silentInMinute.put(member, minute());
    }

    /** Whether a check within the window has found the member silent. It may still hold hints. */
    boolean wasSilent(NodeId member) {
        return silentInMinute.containsKey(member);
    }

    void onWeakenedWrite(String bucket) {
        boolean fits =
                weakenedInMinute.size() < MAX_WEAKENED || weakenedInMinute.containsKey(bucket);
        weakenedInMinute.put(fits ? bucket : ReadCheckCount.Setting.OTHER.bucket(), minute());
    }

    /** See {@link ReadCheckReport#weakened}. */
    public List<String> weakened() {
        long firstMinute = minute() - WINDOW_MINUTES + 1;
        weakenedInMinute.values().removeIf(minute -> minute < firstMinute);
        return List.copyOf(weakenedInMinute.keySet());
    }

    public List<ReadCheckCount> counts() {
        dropOldMinutes();
        return ReadCheckCount.sum(
                byMinute.values().stream().flatMap(minute -> minute.values().stream()).toList());
    }

    /** Returns the current minute. */
    private long dropOldMinutes() {
        long minute = minute();
        byMinute.headMap(minute - WINDOW_MINUTES + 1).clear();
        silentInMinute.values().removeIf(last -> last <= minute - WINDOW_MINUTES);
        return minute;
    }

    private long minute() {
        return (nanoClock.getAsLong() - originNanos) / MINUTE_NANOS;
    }
}
