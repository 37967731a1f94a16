package coterie.replication.repair;

import coterie.cluster.environment.Event;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.HintBacklog;
import coterie.storage.row.PendingRepair;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Ensures that a replica is repaired after this shard dropped, or could not store, a hint for it.
 * The pending repair is cleared only then.
 *
 * <p>Comparing this node with the target is not enough. A fallback shares no records with the
 * target, and a replica's hint may contain more than its own record. The dropped write still exists
 * elsewhere: in a record on this or another replica, or in a hint that this node stores for one of
 * them. Three conditions must therefore be met after the repair was recorded, in this order:
 *
 * <ol>
 *   <li>The ring is settled. During a ring change, the write may have been made by a node that did
 *       not serve reads yet, and with which the target was not compared.
 *   <li>This shard has no hint for any other replica of the partition, so some replica holds
 *       everything that those hints contained.
 *   <li>The target has been compared with every other replica, so it holds everything that they
 *       held.
 * </ol>
 *
 * <p>Only the target knows the last condition. When it is queried, it starts the missing
 * comparisons.
 *
 * <p>If a record of this shard turns out to be corrupt, the procedure restarts. That record may
 * have held the write, and another replica may have received it from there only after its own
 * comparison with the target.
 */
public final class DroppedHintRepair {

    /** The maximum number of outstanding requests per shard. */
    static final int MAX_REQUESTS = 64;

    static final long TIMEOUT_NANOS = 2_000_000_000L;

    /** The fraction of a local duration that has certainly elapsed on the target's clock too. */
    private static final double MIN_PEER_CLOCK_RATE = 0.98;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final ShardContext shard;
    private final Map<PendingRepair, HintsCleared> awaitingVerification = new TreeMap<>();
    private final Deque<PendingRepair> repairsToQuery = new ArrayDeque<>();
    private int queriesInFlight;

    public DroppedHintRepair(ShardContext shard) {
        this.shard = shard;
    }

    /**
     * The time since which this shard has had no hint that may contain the dropped write.
     *
     * @param commit the commit that last recorded the pending repair
     */
    private record HintsCleared(long commit, long nanos) {}

    /**
     * Checks the first two conditions for each pending repair, and queries the responsive targets
     * for the third, unless queries are still queued.
     */
    public void checkPendingRepairs() {
        // Reads the repairs before the hints, so that every hint stored before a repair was
        // recorded is included.
        SortedMap<PendingRepair, Long> pendingRepairs = shard.trust().missedWrites();
        Set<NodeId> hintTargets =
                shard.engine().hintBacklogs().stream()
                        .map(HintBacklog::target)
                        .collect(Collectors.toCollection(TreeSet::new));
        awaitingVerification.keySet().retainAll(pendingRepairs.keySet());
        boolean isRingSettled = shard.placement().isRebalanceComplete();
        pendingRepairs.forEach((repair, commit) -> {
            if (!shard.placement().isReplica(repair.partition(), repair.peer())) {
                // The target is no longer a replica,
                // and its successors were compared with all old replicas.
                shard.trust().onRepaired(repair, commit);
            } else if (isRingSettled) {
                HintsCleared hintsCleared = awaitingVerification.get(repair);
                boolean isNew = hintsCleared == null || hintsCleared.commit() != commit;
                if (isNew && hasHintsForOtherReplicas(repair, hintTargets)) {
                    awaitingVerification.remove(repair);
                } else if (isNew) {
                    awaitingVerification.put(
                            repair, new HintsCleared(commit, shard.environment().nanos()));
                }
            }
        });
        if (repairsToQuery.isEmpty()) {
            repairsToQuery.addAll(awaitingVerification.keySet());
        }
        sendDueQueries();
    }

    /**
     * Restarts the procedure for the partition, because the corrupt record may have held the
     * dropped write.
     */
    public void onCorruptRecord(PartitionId partition) {
        awaitingVerification.keySet().removeIf(repair -> repair.partition().equals(partition));
    }

    private boolean hasHintsForOtherReplicas(PendingRepair repair, Set<NodeId> hintTargets) {
        return hintTargets.stream()
                .anyMatch(target ->
                        !target.equals(repair.peer())
                                && (shard.placement().isReplica(repair.partition(), target)
                                        || !shard.rings().topology().hasMember(target)));
    }

    /**
     * Restarts the procedure, because a target may now have to be compared with different replicas.
     */
    public void onRingChanged() {
        awaitingVerification.clear();
        repairsToQuery.clear();
    }

    private void sendDueQueries() {
        while (queriesInFlight < MAX_REQUESTS && !repairsToQuery.isEmpty()) {
            PendingRepair repair = repairsToQuery.remove();
            HintsCleared hintsCleared = awaitingVerification.get(repair);
            if (hintsCleared != null && shard.isResponsive(repair.peer())) {
                queriesInFlight++;
                queryTarget(repair, hintsCleared);
            }
        }
    }

    private void onQueryResult(
            PendingRepair repair, HintsCleared hintsCleared, boolean isVerified) {
        queriesInFlight--;
        if (isVerified && hintsCleared.equals(awaitingVerification.get(repair))) {
            shard.recordEvent(Event.LOST_HINT_REPAIRED);
            shard.trust().onRepaired(repair, hintsCleared.commit());
        }
        sendDueQueries();
    }

    private void queryTarget(PendingRepair repair, HintsCleared hintsCleared) {
        // Sends a duration, because the nodes share no clock.
        // Network delay only makes the check stricter.
        long minElapsedNanos =
                (long) ((shard.environment().nanos() - hintsCleared.nanos()) * MIN_PEER_CLOCK_RATE);
        int withinMillis = (int) Math.min(Integer.MAX_VALUE, minElapsedNanos / NANOS_PER_MILLI);
        new PeerCall(shard, repair.peer(), TIMEOUT_NANOS)
                .send(
                        id ->
                                new RepairRequest.VerifiedWithAll(
                                        id, shard.epoch(), repair.partition(), withinMillis),
                        reply -> onQueryResult(repair, hintsCleared, reply.isVerified()),
                        _ -> onQueryResult(repair, hintsCleared, false));
    }
}
