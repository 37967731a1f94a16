package coterie.replication.repair.transfer;

import coterie.replication.repair.CommonRecords;
import coterie.replication.repair.PageFetch;
import coterie.replication.repair.RepairContext;
import coterie.replication.repair.RepairSession;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.HashRange;
import coterie.ring.IncomingReplica;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds one new replica of a partition. It copies the missing records from one old replica, and
 * then compares with all old replicas, because an acknowledged write may be on any W of them.
 *
 * <p>A failed attempt passes its progress to the next: the last page copied, from whichever
 * replica, and the old replicas already compared. Correctness depends only on the comparisons.
 * Copying only makes them cheap.
 */
final class PartitionFetch {

    private static final Backoff RETRIES = new Backoff(250_000_000L, 5_000_000_000L);

    private final RepairContext repair;
    private final ShardContext shard;
    private final IncomingReplica arrival;
    private final Epoch epoch;
    private final List<NodeId> before;
    private final List<NodeId> old;
    private final Runnable progress;
    private final Set<NodeId> uncompared;
    private final List<NodeId> untried = new ArrayList<>();
    private @Nullable NodeId source;
    private @Nullable Key after;
    private boolean isCopied;
    private long keys;
    private long bytes;
    private long keysOfAll;
    private long verifiedCommit = Long.MAX_VALUE;
    private int failures;

    /**
     * @param givenUp the members that go, and for which nobody waits
     * @param progress is run when there is more to tell
     */
    PartitionFetch(
            RepairContext repair,
            IncomingReplica arrival,
            List<NodeId> givenUp,
            Runnable progress) {
        this.repair = repair;
        this.shard = repair.shard();
        this.arrival = arrival;
        this.epoch = shard.epoch();
        this.before = shard.holders().now(arrival.partition());
        this.old =
                before.subList(0, Math.min(before.size(), arrival.formerPlace())).stream()
                        .filter(node -> !givenUp.contains(node))
                        .toList();
        this.uncompared = new TreeSet<>(old);
        this.progress = progress;
    }

    PartitionId partition() {
        return arrival.partition();
    }

    /** From whom records were last copied, or null before. */
    @Nullable NodeId source() {
        return source;
    }

    long keys() {
        return keys;
    }

    long bytes() {
        return bytes;
    }

    /** About how many keys there are, as far as is known. */
    long keysOfAll() {
        return keysOfAll;
    }

    /** Counts a failed attempt, and returns the pause before the next. */
    long nextPauseNanos() {
        return RETRIES.nanos(failures++, shard.environment().random());
    }

    /**
     * Goes on from where the last attempt ended.
     *
     * @param listener hears at its end whether the replica is made
     */
    void attempt(Consumer<Boolean> listener) {
        if (old.isEmpty()) {
            listener.accept(true);
        } else if (isCopied) {
            compare(listener);
        } else {
            untried.clear();
            untried.addAll(sources());
            copy(listener);
        }
    }

    /** Whether the shard goes by another epoch than that for which the replica is to be made. */
    private boolean isOver() {
        return !shard.epoch().equals(epoch);
    }

    /** Those that hold all of the records first; the others hold some. */
    private List<NodeId> sources() {
        List<NodeId> order = new ArrayList<>(shard.inOrderOfAsking(old));
        order.removeIf(node -> !shard.isInReach(node));
        List<NodeId> whole = before.subList(0, Math.min(before.size(), arrival.place() + 1));
        order.sort((one, other) -> Boolean.compare(whole.contains(other), whole.contains(one)));
        return order;
    }

    private void copy(Consumer<Boolean> listener) {
        if (untried.isEmpty() || isOver()) {
            listener.accept(false);
            return;
        }
        NodeId from = untried.getFirst();
        source = from;
        progress.run();
        CommonRecords records = new CommonRecords(partition(), from, arrival.place() + 1);
        int maxCopies = Math.min(arrival.formerPlace(), StoredRecord.MAX_COPIES);
        new PageFetch(shard, records, maxCopies, after, page -> copied(page, listener)).start();
    }

    private void copied(PageFetch page, Consumer<Boolean> listener) {
        if (isOver()) {
            listener.accept(false);
            return;
        }
        if (!page.isWhole()) {
            shard.happened(Event.FETCH_TRIED_NEXT);
            untried.removeFirst();
            copy(listener);
            return;
        }
        after = page.resumeAfter();
        keys += page.keys();
        bytes += page.bytes();
        failures = 0;
        keysOfAll = after == null ? keys : Math.max(keys, (long) (keys / shareBefore(after)));
        progress.run();
        isCopied = after == null;
        page.pay(isCopied ? () -> compare(listener) : () -> copy(listener));
    }

    /** Hashes are spread evenly, so what share of them is behind tells what share of the keys. */
    private double shareBefore(Key key) {
        HashRange range = shard.rings().reads().partitioner().range(partition());
        double width = unsigned(range.last() - range.first()) + 1;
        return Math.max(Double.MIN_NORMAL, (unsigned(key.hash() - range.first()) + 1) / width);
    }

    private static double unsigned(long value) {
        return (value >>> 1) * 2.0 + (value & 1);
    }

    private void compare(Consumer<Boolean> listener) {
        if (isOver()) {
            listener.accept(false);
            return;
        }
        NodeId peer = uncompared.stream().filter(shard::isInReach).findFirst().orElse(null);
        if (peer == null) {
            if (uncompared.isEmpty()) {
                settle();
            }
            listener.accept(uncompared.isEmpty());
            return;
        }
        CommonRecords common =
                new CommonRecords(partition(), peer, arrival.commonCopies(before.indexOf(peer)));
        new RepairSession(
                        repair,
                        common,
                        RepairSession.Admission.AT_ONCE,
                        result -> {
                            boolean isVerified = result.ending() == RepairSession.Ending.VERIFIED;
                            if (isVerified && !isOver()) {
                                uncompared.remove(peer);
                                verifiedCommit = Math.min(verifiedCommit, result.commit());
                                compare(listener);
                            } else {
                                listener.accept(false);
                            }
                        })
                .start();
    }

    /**
     * A node that was no replica at all, and lost its disk while it was made one, has it all again.
     */
    private void settle() {
        if (arrival.formerPlace() < IncomingReplica.PLACES) {
            return;
        }
        for (PendingRepair owed : shard.engine().owed().keySet()) {
            if (owed.partition().equals(partition())
                    && owed.reason() == PendingRepair.Reason.EMPTY_START) {
                shard.engine()
                        .change(new PendingRepairChange.Settle(owed, verifiedCommit), () -> {});
            }
        }
    }
}
