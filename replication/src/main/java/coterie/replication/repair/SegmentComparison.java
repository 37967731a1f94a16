package coterie.replication.repair;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.shard.CallFailure;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.LeafComparison.ComparisonScope;
import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.VersionDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Narrows a span of differing leaves to the key ranges that have to be listed, by omitting the
 * parts of large collections whose digests are equal. A differing range is divided again until it
 * is a single segment.
 */
final class SegmentComparison {
    private final ShardContext shard;
    private final CommonRecords commonRecords;
    private final LeafSpan leaves;
    private final HashRange hashes;
    private final Consumer<List<ComparisonScope>> listener;
    private final Consumer<RepairSession.Outcome> onAborted;

    /** The ranges that may differ, in storage order. */
    private final Deque<Range> pending = new ArrayDeque<>();

    private final List<ComparisonScope> scopes = new ArrayList<>();

    private record Range(@Nullable Key after, @Nullable Key upTo, boolean isDivisible) {}

    SegmentComparison(
            RepairContext repairContext,
            CommonRecords commonRecords,
            LeafSpan leaves,
            Consumer<List<ComparisonScope>> listener,
            Consumer<RepairSession.Outcome> onAborted) {
        this.shard = repairContext.shard();
        this.commonRecords = commonRecords;
        this.leaves = leaves;
        this.hashes = repairContext.treeShape().range(commonRecords.partition(), leaves);
        this.listener = listener;
        this.onAborted = onAborted;
    }

    void start() {
        pending.add(new Range(null, null, true));
        divideNext();
    }

    private void divideNext() {
        while (!pending.isEmpty()) {
            Range range = pending.remove();
            if (range.isDivisible()) {
                shard.engine()
                        .readSegments(
                                new SegmentQuery.Divide(
                                        commonRecords.minReplicaCount(),
                                        hashes,
                                        range.after(),
                                        range.upTo()),
                                local -> onDivided(range, local));
                return;
            }
            addScope(range);
        }
        listener.accept(scopes);
    }

    /** Joins adjacent ranges, because each listing has a fixed cost. */
    private void addScope(Range range) {
        boolean isAdjacent =
                !scopes.isEmpty() && Objects.equals(scopes.getLast().upTo(), range.after());
        Key after = isAdjacent ? scopes.removeLast().after() : range.after();
        scopes.add(new ComparisonScope(leaves, after, range.upTo()));
    }

    private void onDivided(Range range, SegmentQuery.@Nullable Result local) {
        if (local == null) {
            onAborted.accept(RepairSession.Outcome.NOT_COMPARABLE);
        } else if (local.digests().isEmpty()) {
            addScope(range);
            divideNext();
        } else {
            var query =
                    new SegmentQuery.Between(commonRecords.minReplicaCount(), local.boundaries());
            new PeerCall(shard, commonRecords.peer(), LeafComparison.REPLY_TIMEOUT_NANOS)
                    .send(
                            id ->
                                    new RepairRequest.Segments(
                                            id, shard.epoch(), commonRecords.partition(), query),
                            reply -> onPeerDigests(range, local, reply),
                            this::onFailure);
        }
    }

    private void onFailure(CallFailure failure) {
        if (failure.rejection() == null && failure.state() == ReplicaState.TIMEOUT) {
            onAborted.accept(RepairSession.Outcome.TIMED_OUT);
        } else {
            onAborted.accept(RepairSession.Outcome.of(failure));
        }
    }

    private void onPeerDigests(
            Range range, SegmentQuery.Result local, RepairReply.SegmentDigests peer) {
        if (peer.digests().size() != local.digests().size()) {
            onAborted.accept(RepairSession.Outcome.INVALID_REPLY);
            return;
        }
        List<Key> boundaries = local.boundaries();
        if (!boundaries.getLast().equals(range.upTo())) {
            // The query may have reached its limit before the last boundary.
            pending.addFirst(new Range(boundaries.getLast(), range.upTo(), local.isDivisible()));
        }
        for (int i = local.digests().size() - 1; i >= 0; i--) {
            VersionDigest digest = local.digests().get(i);
            if (digest == null || !digest.equals(peer.digests().get(i))) {
                pending.addFirst(
                        new Range(boundaries.get(i), boundaries.get(i + 1), local.isDivisible()));
            }
        }
        if (!boundaries.getFirst().equals(range.after())) {
            pending.addFirst(new Range(range.after(), boundaries.getFirst(), false));
        }
        divideNext();
    }
}
