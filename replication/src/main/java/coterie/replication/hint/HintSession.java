package coterie.replication.hint;

import coterie.cluster.environment.Event;
import coterie.cluster.shard.ReplicaPlacement;
import coterie.cluster.shard.SendWindow;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.DeliveryOperation;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.Hint;
import coterie.storage.scan.HintScan;
import coterie.storage.scan.Page;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.ExpireHint;
import coterie.storage.update.MarkHintExpirable;
import coterie.storage.update.RemoveDeliveredHint;
import coterie.storage.update.Slot;
import java.util.ArrayDeque;
import java.util.Deque;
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
 * ({@link HintRerouteOperation}). It waits while that change can still be cancelled: the target may
 * already have handed over the partition, and would keep whatever arrives later. A node that leaves
 * in the change does not wait. It sends to other nodes whatever it cannot deliver to the target.
 */
final class HintSession extends DeliveryOperation<Boolean> {

    /** The read-ahead limits, in hints and in bytes. */
    static final int PAGE_HINTS = 1_024;

    static final long PAGE_BYTES = 2L << 20;

    /** A session ends after this time, and the next session delivers the remaining hints. */
    static final long MAX_DURATION_NANOS = 10_000_000_000L;

    private final NodeId target;
    private final boolean isTargetResponsive;
    private final Deque<HintScan.Entry> readAhead = new ArrayDeque<>();
    private @Nullable Long resumeAfter = 0L;
    private boolean reading;
    private boolean hasSkippedHints;
    private boolean hasDeliveredAny;

    /**
     * @param isTargetResponsive if false, the session only handles hints that have expired or need
     *     rerouting
     * @param listener receives whether the session succeeded
     */
    HintSession(
            ShardContext shard,
            NodeId target,
            boolean isTargetResponsive,
            Consumer<Boolean> listener) {
        super(shard, SendWindow.toPeer(shard, target, MAX_IN_FLIGHT), MAX_DURATION_NANOS, listener);
        this.target = target;
        this.isTargetResponsive = isTargetResponsive;
    }

    void start() {
        armDeadline();
        sendMoreOrFinish();
    }

    @Override
    protected void sendMoreOrFinish() {
        while (canSendMore() && !readAhead.isEmpty()) {
            processHint(readAhead.remove());
        }
        Long after = resumeAfter;
        if (hasEnded() || reading || !readAhead.isEmpty()) {
            return;
        }
        if (after != null && canSendMore()) {
            reading = true;
            int maxHints = isTargetResponsive ? PAGE_HINTS : MAX_IN_FLIGHT;
            shard().engine()
                    .scan(new HintScan(target, after, maxHints, PAGE_BYTES), this::onPageRead);
        } else if (after == null && isIdle()) {
            finish(!hasSkippedHints);
        }
    }

    private void onPageRead(@Nullable Page<HintScan.Entry, Long> page) {
        reading = false;
        if (page == null) {
            finish(false);
            return;
        }
        readAhead.addAll(page.entries());
        resumeAfter = page.resumeAfter();
        sendMoreOrFinish();
    }

    /** Charges each hint to the background budget once, whether or not it is delivered. */
    private void processHint(HintScan.Entry entry) {
        long costBytes = accountedBytes(entry);
        boolean tooOld = isTooOld(entry.hint());
        PartitionId partition = shard().rings().partitionOf(entry.key());
        int replicaCount = entry.hint().record().replicaCount();
        if (tooOld && !entry.hint().countsTowardsQuorum()) {
            dropExpired(entry);
        } else if (needsRerouting(partition, replicaCount)) {
            reroute(entry);
        } else if (!shard().placement().shouldReceive(partition, target, replicaCount)) {
            // The target is losing the partition, but the ring change can still be cancelled.
            hasSkippedHints = true;
        } else if (isTargetResponsive) {
            sendHintToTarget(entry);
        } else if (tooOld) {
            offerToOtherPrimary(entry);
        } else {
            // The remaining hints are newer, so they have not expired either.
            costBytes += readAhead.stream().mapToLong(HintSession::accountedBytes).sum();
            readAhead.clear();
            resumeAfter = null;
        }
        pause(shard().budget().spendOnHint(costBytes));
    }

    private static long accountedBytes(HintScan.Entry entry) {
        return Hint.accountedBytes(entry.key(), entry.hint().record());
    }

    private boolean isTooOld(Hint hint) {
        return shard().environment().wallMillis() - hint.createdAtMillis()
                > shard().settings().hints().maxAgeMillis();
    }

    /** Whether the hint must go to the key's current replicas instead of its target. */
    private boolean needsRerouting(PartitionId partition, int replicaCount) {
        ReplicaPlacement placement = shard().placement();
        return placement.isHandingOver()
                ? !isTargetResponsive || !placement.shouldReceive(partition, target, replicaCount)
                : !placement.isReplica(partition, target, replicaCount);
    }

    private void reroute(HintScan.Entry entry) {
        Consumer<Boolean> onDone =
                trackInFlight(
                        accountedBytes(entry),
                        isDone -> {
                            hasSkippedHints |= !isDone;
                            if (isDone) {
                                shard().recordEvent(Event.HINT_REROUTED);
                                removeDeliveredHint(entry);
                            }
                        });
        new HintRerouteOperation(
                        shard(),
                        entry,
                        rerouted -> {
                            pause(rerouted.pauseNanos());
                            onDone.accept(rerouted.canRemoveHint());
                        })
                .start();
    }

    private void sendHintToTarget(HintScan.Entry entry) {
        deliverRecord(
                target,
                entry.key(),
                entry.hint().record().toReplicated(),
                isStored -> {
                    if (isStored) {
                        shard().recordEvent(Event.HINT_DELIVERED);
                        shard().peers().markStale(target);
                        removeDeliveredHint(entry);
                    } else {
                        finish(false);
                    }
                });
    }

    /**
     * Sends an expired hint that counted towards W to another responsive primary. During a ring
     * change, that node must be a primary in both rings, because a joining node's data is lost if
     * its join is cancelled.
     */
    private void offerToOtherPrimary(HintScan.Entry entry) {
        Key key = entry.key();
        int replicaCount = entry.hint().record().replicaCount();
        for (NodeId primary :
                shard().placement()
                        .replicasInAllRings(shard().rings().partitionOf(key), replicaCount)) {
            boolean isAvailable = primary.equals(shard().self()) || shard().isResponsive(primary);
            if (!primary.equals(target) && isAvailable) {
                deliverRecord(
                        primary,
                        key,
                        entry.hint().record().toReplicated(),
                        isStored -> onOfferResult(entry, isStored));
                return;
            }
        }
        hasSkippedHints = true;
    }

    private void onOfferResult(HintScan.Entry entry, boolean isStored) {
        if (isStored) {
            shard().recordEvent(Event.HINT_STORED_BY_OTHER_PRIMARY);
            shard().engine()
                    .update(slot(entry), new MarkHintExpirable(expectedVersion(entry)), _ -> {});
        } else {
            finish(false);
        }
    }

    /**
     * Records a pending repair before it drops the hint, so that a crash in between cannot hide the
     * loss.
     */
    private void dropExpired(HintScan.Entry entry) {
        shard().recordEvent(Event.HINT_EXPIRED);

        Consumer<Boolean> onRecorded =
                trackInFlight(
                        0,
                        _ ->
                                shard().engine()
                                        .update(
                                                slot(entry),
                                                new ExpireHint(expectedVersion(entry)),
                                                _ -> {}));
        shard().trust().beforeDroppingHint(target, entry.key(), () -> onRecorded.accept(true));
    }

    private void removeDeliveredHint(HintScan.Entry entry) {
        hasDeliveredAny = true;
        shard().engine()
                .update(slot(entry), new RemoveDeliveredHint(expectedVersion(entry)), _ -> {});
    }

    private static ExpectedVersion expectedVersion(HintScan.Entry entry) {
        return ExpectedVersion.of(entry.key(), entry.hint().record());
    }

    private Slot slot(HintScan.Entry entry) {
        return new Slot.Hint(target, entry.key());
    }

    /**
     * Large hints keep the send window full, so a full window counts as a failure only if nothing
     * was delivered.
     */
    @Override
    protected void onDeadline() {
        finish(hasDeliveredAny || !isSendWindowFull());
    }
}
