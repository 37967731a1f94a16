package coterie.http.admin;

import coterie.cluster.status.LagReport;
import coterie.cluster.status.ReadCheckReport;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import coterie.storage.row.PendingRepair;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** Provides the status of a node's hints, pending repairs and anti-entropy repair. Thread-safe. */
public interface RepairStatus {

    /** The hints that this node holds: one entry for each target that has any, sorted by target. */
    List<HintBacklog> hints();

    /** The pairs of peer and partition that still need a repair session. */
    SortedSet<PendingRepair> pendingRepairs();

    /** The node's wall clock, from which the ages of hints and repairs are computed. */
    long wallMillis();

    /** The progress of the latest anti-entropy round. */
    AntiEntropyStatus antiEntropy();

    /**
     * Starts an anti-entropy round. The listener is called once, on any thread, with the round's
     * number.
     */
    void startRound(IntConsumer listener);

    /** The progress or result of the latest scrub. */
    ScrubStatus scrub();

    /** Starts a new pass of the scrub at full rate. The callback runs once, on any thread. */
    void startScrub(Runnable onStarted);

    /**
     * Gives up the lost ordinary keys and ranges of all members that respond. The listener is
     * called once, on any thread, with whether there were any.
     */
    void acceptLosses(long timeoutNanos, Consumer<LossAcceptance.Result> listener);

    /** The current rate limit of background work. */
    long backgroundBytesPerSecond();

    /** Collects the repair state of every shard. The listener is called once, on any thread. */
    void collectRepairState(Consumer<RepairState> listener);

    /** Reports the writes that replicas may lack. The listener is called once, on any thread. */
    void reportLag(Consumer<LagReport> listener);

    /** Reports the recent read checks in the same way. */
    void reportReadChecks(Consumer<ReadCheckReport> listener);

    /**
     * Reports the partitions that a change of n or w has yet to reach, by bucket, in the same way.
     */
    void reportUncopied(Consumer<Map<String, Set<Integer>>> listener);

    /**
     * The state of a node's anti-entropy repair.
     *
     * @param sessions one for each partition and peer
     * @param trustedTrees the number of partitions whose Merkle trees are known to match the stored
     *     data
     * @param untrustedTrees the number of partitions whose trees are being rebuilt or waiting to be
     *     rebuilt
     */
    record RepairState(List<PeerRepairStatus> sessions, int trustedTrees, int untrustedTrees) {

        /** The state before the first collection. */
        static final RepairState NONE = new RepairState(List.of(), 0, 0);

        /**
         * The number of pairs of partition and peer that have not been verified since the process
         * started.
         */
        public long neverVerified() {
            return sessions.stream().filter(session -> session.verifiedAtMillis() == 0).count();
        }

        /** Returns the state of the sessions with these peers. */
        RepairState limitedTo(List<NodeId> peers) {
            return new RepairState(
                    sessions.stream().filter(session -> peers.contains(session.peer())).toList(),
                    trustedTrees,
                    untrustedTrees);
        }

        /** The oldest verification time among the verified pairs, or 0 if no pair is verified. */
        public long oldestVerifiedAtMillis() {
            return sessions.stream()
                    .mapToLong(PeerRepairStatus::verifiedAtMillis)
                    .filter(millis -> millis > 0)
                    .min()
                    .orElse(0);
        }
    }
}
