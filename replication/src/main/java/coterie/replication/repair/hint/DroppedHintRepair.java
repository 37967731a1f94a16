package coterie.replication.repair.hint;

import coterie.replication.shard.Call;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.HintCount;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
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

    /** The most requests of one shard in progress. */
    static final int MAX_REQUESTS = 64;

    static final long TIMEOUT_NANOS = 2_000_000_000L;

    /** How much of the time that has passed here has surely passed by the target's clock. */
    private static final double SURE_SHARE = 0.98;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final ShardContext shard;
    private final Map<PendingRepair, Since> proven = new TreeMap<>();
    private final Deque<PendingRepair> due = new ArrayDeque<>();
    private int outstanding;

    public DroppedHintRepair(ShardContext shard) {
        this.shard = shard;
    }

    /**
     * The time since which this shard has had no hint that may contain the dropped write.
     *
     * @param commit the commit that last recorded the pending repair
     */
    private record Since(long commit, long nanos) {}

    /** Asks all targets in reach how things stand, unless that is in progress. */
    public void pursue() {
        // In this order: a hint that was kept before the note then stands among the hints.
        SortedMap<PendingRepair, Long> owed = shard.engine().owed();
        Set<NodeId> targets =
                shard.engine().hintCounts().stream()
                        .map(HintCount::target)
                        .collect(Collectors.toCollection(TreeSet::new));
        proven.keySet().retainAll(owed.keySet());
        boolean areSettled = shard.holders().areSettled();
        owed.forEach((missed, commit) -> {
            boolean isMissed = missed.reason() == PendingRepair.Reason.MISSED_HINT;
            if (isMissed && !shard.holders().isOne(missed.partition(), missed.peer())) {
                // Nobody reads there any more, and those who took its place had it from all.
                shard.engine().change(new PendingRepairChange.Settle(missed, commit), () -> {});
            } else if (isMissed && areSettled) {
                Since since = proven.get(missed);
                boolean isNew = since == null || since.commit() != commit;
                if (isNew && keepsForOthers(missed, targets)) {
                    proven.remove(missed);
                } else if (isNew) {
                    proven.put(missed, new Since(commit, shard.environment().nanos()));
                }
            }
        });
        if (due.isEmpty()) {
            due.addAll(proven.keySet());
        }
        proceed();
    }

    /** A record of the partition is damaged: what was proven may have rested on it. */
    public void doubt(PartitionId partition) {
        proven.keySet().removeIf(missed -> missed.partition().equals(partition));
    }

    private boolean keepsForOthers(PendingRepair missed, Set<NodeId> targets) {
        return targets.stream()
                .anyMatch(target ->
                        !target.equals(missed.peer())
                                && (shard.holders().isOne(missed.partition(), target)
                                        || !shard.rings().topology().hasMember(target)));
    }

    /** The shard goes by another epoch: whom a target must be compared with may have changed. */
    public void ringChanged() {
        proven.clear();
        due.clear();
    }

    private void proceed() {
        while (outstanding < MAX_REQUESTS && !due.isEmpty()) {
            PendingRepair missed = due.remove();
            Since since = proven.get(missed);
            if (since != null && shard.isInReach(missed.peer())) {
                outstanding++;
                ask(missed, since);
            }
        }
    }

    private void heard(PendingRepair missed, Since since, boolean isVerified) {
        outstanding--;
        if (isVerified && since.equals(proven.get(missed))) {
            shard.happened(Event.MISSED_HINT_MADE_GOOD);
            shard.engine().change(new PendingRepairChange.Settle(missed, since.commit()), () -> {});
        }
        proceed();
    }

    private void ask(PendingRepair missed, Since since) {
        // A duration, because the two have no common clock. In transit it only becomes too short.
        long sureNanos = (long) ((shard.environment().nanos() - since.nanos()) * SURE_SHARE);
        int millis = (int) Math.min(Integer.MAX_VALUE, sureNanos / NANOS_PER_MILLI);
        new Call(shard, missed.peer(), TIMEOUT_NANOS)
                .send(
                        id ->
                                new RepairRequest.VerifiedWithAll(
                                        id, shard.epoch(), missed.partition(), millis),
                        verified -> heard(missed, since, verified.withAll()),
                        _ -> heard(missed, since, false));
    }
}
