package coterie.node.status;

import coterie.cluster.status.LagReport;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.storage.HintBacklog;
import coterie.storage.StorageStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * The status of a node's shards. {@code /v1/node}, the metrics and the safety report are derived
 * from it. It never changes, so any thread may read it.
 *
 * @param wallMillis the node's wall clock, from which ages are computed
 * @param storage one entry for each shard
 * @param sessions the anti-entropy repair of each partition with each peer
 * @param uncopied by bucket, the partitions that a change of n or w has yet to reach
 * @param hints one entry for each target that has any, sorted by target
 * @param unverified by member, the partitions in which it may lack writes that no hint will deliver
 * @param backgroundBytesPerSecond the current rate limit of background work
 */
public record NodeSnapshot(
        long wallMillis,
        List<StorageStatistics> storage,
        List<PeerRepairStatus> sessions,
        LagReport lag,
        Map<String, Set<Integer>> uncopied,
        List<HintBacklog> hints,
        Map<String, Set<Integer>> unverified,
        AntiEntropyStatus antiEntropy,
        ScrubStatus scrub,
        long backgroundBytesPerSecond) {

    /** Adds up a figure of all shards. */
    public long sum(ToLongFunction<StorageStatistics> figure) {
        return storage.stream().mapToLong(figure).sum();
    }

    public boolean isFull() {
        return storage.stream().anyMatch(StorageStatistics::full);
    }

    /** Includes the lost keys and ranges. */
    public long unrepairedRows() {
        return scrub.unrepaired() + scrub.lost().count();
    }

    /** Never negative, even if the clock was set back. The time 0 means never, and has no age. */
    public long ageMillis(long atMillis) {
        return atMillis == 0 ? 0 : Math.max(0, wallMillis - atMillis);
    }

    public Verification verification() {
        return Verification.of(sessions);
    }

    /**
     * How recently anti-entropy repair has verified some pairs of partition and peer.
     *
     * @param pending the pairs that it has not verified since the process started
     * @param oldestAtMillis the oldest time among the other pairs, or 0 if there are none
     */
    public record Verification(long pending, long oldestAtMillis) {

        public static Verification of(List<PeerRepairStatus> sessions) {
            var verified =
                    sessions.stream()
                            .mapToLong(PeerRepairStatus::verifiedAtMillis)
                            .filter(millis -> millis > 0)
                            .summaryStatistics();
            return new Verification(
                    sessions.size() - verified.getCount(),
                    verified.getCount() == 0 ? 0 : verified.getMin());
        }

        /** The time up to which all pairs are verified, or 0. */
        public long completeAtMillis() {
            return pending > 0 ? 0 : oldestAtMillis;
        }
    }
}
