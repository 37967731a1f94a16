package coterie.http.admin;

import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.PeerRepairStatus;
import coterie.storage.HintBacklog;
import coterie.storage.PendingRepair;
import java.util.List;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** Provides the status of a node's hints, pending repairs and anti-entropy repair. Thread-safe. */
public interface RepairStatus {

    /** The hints that it holds, one entry for each target that has any, sorted by target. */
    List<HintBacklog> hints();

    /** With whom it has still to compare what. */
    SortedSet<PendingRepair> pendingRepairs();

    /** The node's wall clock, by which the ages of hints and of comparisons go. */
    long wallMillis();

    /** How far the last round of comparisons has come. */
    AntiEntropyStatus antiEntropy();

    /** Begins a round. The listener is called on any thread, once, with its number. */
    void startRound(IntConsumer listener);

    /** What work that nobody waits for may spend now. */
    long backgroundBytesPerSecond();

    /** Asks every shard how its comparisons stand. The listener is called on any thread, once. */
    void collectRepairState(Consumer<RepairState> listener);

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

        /** Before any shard was asked. */
        static final RepairState NONE = new RepairState(List.of(), 0, 0);

        /** The pairs that were not seen to be equal since the process began. */
        public long neverVerified() {
            return sessions.stream().filter(session -> session.verifiedAtMillis() == 0).count();
        }

        /** When the pair was seen to be equal whose time is longest ago, or 0 where none was. */
        public long oldestVerifiedAtMillis() {
            return sessions.stream()
                    .mapToLong(PeerRepairStatus::verifiedAtMillis)
                    .filter(millis -> millis > 0)
                    .min()
                    .orElse(0);
        }
    }
}
