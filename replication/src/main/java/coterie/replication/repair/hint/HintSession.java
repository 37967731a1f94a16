package coterie.replication.repair.hint;

import coterie.replication.shard.DeliveryOperation;
import coterie.replication.shard.Event;
import coterie.replication.shard.ReplicaPlacement;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.storage.ExpectedVersion;
import coterie.storage.ExpireHint;
import coterie.storage.Hint;
import coterie.storage.HintScan;
import coterie.storage.MarkHintExpirable;
import coterie.storage.Page;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.RemoveDeliveredHint;
import coterie.storage.Slot;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One delivery pass over the hints for one target, oldest first.
 *
 * <p>A hint is sent if its target is reachable. It is removed only after the target has stored it
 * durably, and only if it has not changed since it was sent. Each acknowledgement says how long to
 * pause, so the returning node sets the pace.
 *
 * <p>An expired hint that never counted towards a write's W is dropped, after a pending repair of
 * its target has been recorded. An expired hint that did count is offered to the other primaries,
 * and dropped only after one of them has stored it durably.
 *
 * <p>If a ring change has moved the key away from the target, the hint goes to the current replicas
 * ({@link RerouteHint}). It waits while that change can still be cancelled: the target may already
 * have handed over the partition, and would keep whatever arrives later. A node that leaves in the
 * change does not wait. It sends to other nodes whatever it cannot deliver to the target.
 */
final class HintSession extends DeliveryOperation<Boolean> {

    /** The most hints, and bytes of them, that are read ahead. */
    static final int PAGE_HINTS = 1_024;

    static final long PAGE_BYTES = 2L << 20;

    /** After which a session ends; the next one goes on. */
    static final long LONGEST_NANOS = 10_000_000_000L;

    private final NodeId target;
    private final boolean inReach;
    private final Deque<HintScan.Entry> ahead = new ArrayDeque<>();
    private @Nullable Long resumeAfter = 0L;
    private boolean reading;
    private boolean leftOver;
    private boolean hasMovedAny;

    /**
     * @param inReach whether hints can be brought to the target, or only the oldest be looked after
     * @param listener hears at the end whether all went well
     */
    HintSession(ShardContext shard, NodeId target, boolean inReach, Consumer<Boolean> listener) {
        super(shard, LONGEST_NANOS, listener);
        this.target = target;
        this.inReach = inReach;
    }

    void start() {
        armDeadline();
        proceed();
    }

    @Override
    protected void proceed() {
        while (hasRoom() && !ahead.isEmpty()) {
            treat(ahead.remove());
        }
        Long after = resumeAfter;
        if (hasEnded() || reading || !ahead.isEmpty()) {
            return;
        }
        if (after != null && hasRoom()) {
            reading = true;
            int maxHints = inReach ? PAGE_HINTS : WINDOW;
            shard().engine().scan(new HintScan(target, after, maxHints, PAGE_BYTES), this::read);
        } else if (after == null && isIdle()) {
            finish(!leftOver);
        }
    }

    private void read(@Nullable Page<HintScan.Entry, Long> page) {
        reading = false;
        if (page == null) {
            finish(false);
            return;
        }
        ahead.addAll(page.entries());
        resumeAfter = page.resumeAfter();
        proceed();
    }

    /** Each hint that was read is charged once, whatever becomes of it. */
    private void treat(HintScan.Entry entry) {
        long costBytes = weightBytes(entry);
        boolean tooOld = isTooOld(entry.hint());
        PartitionId partition = shard().rings().partitionOf(entry.key());
        int copies = entry.hint().record().copies();
        if (tooOld && !entry.hint().counted()) {
            giveUp(entry);
        } else if (isMisaimed(partition, copies)) {
            reroute(entry);
        } else if (!shard().holders().isToHold(partition, target, copies)) {
            // It loses the partition, unless the change is cancelled yet.
            leftOver = true;
        } else if (inReach) {
            deliver(entry);
        } else if (tooOld) {
            offer(entry);
        } else {
            // Those that follow are younger.
            costBytes += ahead.stream().mapToLong(HintSession::weightBytes).sum();
            ahead.clear();
            resumeAfter = null;
        }
        pause(shard().budget().spendOnHint(costBytes));
    }

    private static long weightBytes(HintScan.Entry entry) {
        return Hint.weightBytes(entry.key(), entry.hint().record());
    }

    private boolean isTooOld(Hint hint) {
        return shard().environment().wallMillis() - hint.sinceMillis()
                > shard().settings().hints().maxAgeMillis();
    }

    /** Whether it is to go to others than its target. */
    private boolean isMisaimed(PartitionId partition, int copies) {
        ReplicaPlacement holders = shard().holders();
        return holders.isHandingOver()
                ? !inReach || !holders.isToHold(partition, target, copies)
                : !holders.isOne(partition, target, copies);
    }

    private void reroute(HintScan.Entry entry) {
        Consumer<Boolean> ended =
                begin(
                        weightBytes(entry),
                        isDone -> {
                            leftOver |= !isDone;
                            if (isDone) {
                                shard().happened(Event.HINT_REROUTED);
                                remove(entry);
                            }
                        });
        new RerouteHint(
                        shard(),
                        entry,
                        rerouted -> {
                            pause(rerouted.pauseNanos());
                            ended.accept(rerouted.isDone());
                        })
                .start();
    }

    private void deliver(HintScan.Entry entry) {
        bring(
                target,
                entry.key(),
                entry.hint().record().shared(),
                isHeld -> {
                    if (isHeld) {
                        shard().happened(Event.HINT_DELIVERED);
                        shard().latencies().behind(target, shard().environment().nanos());
                        remove(entry);
                    } else {
                        finish(false);
                    }
                });
    }

    /**
     * A counted hint whose target stays away goes to any other primary that can be reached. While
     * the ring changes it has to be one by both rings: a newcomer whose change is cancelled goes,
     * with what it alone holds.
     */
    private void offer(HintScan.Entry entry) {
        Key key = entry.key();
        List<PreferenceList> lists =
                shard().rings().writeLists(key, entry.hint().record().copies());
        for (NodeId primary : lists.getFirst().primaries()) {
            if (!lists.getLast().isPrimary(primary)) {
                continue;
            }
            boolean isInReach = primary.equals(shard().self()) || shard().isInReach(primary);
            if (!primary.equals(target) && isInReach) {
                bring(
                        primary,
                        key,
                        entry.hint().record().shared(),
                        isHeld -> offered(entry, isHeld));
                return;
            }
        }
        leftOver = true;
    }

    private void offered(HintScan.Entry entry, boolean isHeld) {
        if (isHeld) {
            shard().happened(Event.HINT_OFFERED);
            shard().engine().update(slot(entry), new MarkHintExpirable(expected(entry)), _ -> {});
        } else {
            finish(false);
        }
    }

    /** What is given up is noted first: a crash in between must not make the loss a silent one. */
    private void giveUp(HintScan.Entry entry) {
        shard().happened(Event.HINT_EXPIRED);
        PendingRepair owed =
                new PendingRepair(
                        shard().rings().partitionOf(entry.key()),
                        target,
                        PendingRepair.Reason.MISSED_HINT);
        Consumer<Boolean> noted =
                begin(
                        0,
                        _ ->
                                shard().engine()
                                        .update(
                                                slot(entry),
                                                new ExpireHint(expected(entry)),
                                                _ -> {}));
        shard().engine().change(new PendingRepairChange.Note(owed), () -> noted.accept(true));
    }

    private void remove(HintScan.Entry entry) {
        hasMovedAny = true;
        shard().engine().update(slot(entry), new RemoveDeliveredHint(expected(entry)), _ -> {});
    }

    private static ExpectedVersion expected(HintScan.Entry entry) {
        return ExpectedVersion.of(entry.key(), entry.hint().record());
    }

    private Slot slot(HintScan.Entry entry) {
        return new Slot.Hint(target, entry.key());
    }

    /** Large hints keep the window full all the time, so that alone is no reason to back off. */
    @Override
    protected void expired() {
        finish(hasMovedAny || !isFull());
    }
}
