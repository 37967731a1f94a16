package coterie.dynamodb.store;

import static java.util.Objects.requireNonNull;

import coterie.cluster.api.RangeOutcome;
import coterie.ring.PartitionId;
import coterie.storage.scan.KeyRange;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads a bucket page by page: first a key range in one partition, then all its keys in each
 * following partition before {@code endPartition}.
 */
final class RangePages {
    /** A small table leaves most partitions empty, so up to this many are read ahead. */
    private static final int MAX_PREFETCHED = 16;

    /** A large ring is read further ahead, so that crossing it takes this many round trips. */
    private static final int MAX_ROUND_TRIPS = 32;

    static final int SMALL_PAGE_BYTES = 64 << 10;

    private final Scope scope;
    private final int endPartition;
    private final Deque<CompletableFuture<RangeOutcome.Page>> prefetched = new ArrayDeque<>();
    private @Nullable KeyRange remainingRange;
    private int partitionsRead;

    RangePages(Scope scope, @Nullable KeyRange first, int endPartition) {
        this.scope = scope;
        this.remainingRange = first;
        this.endPartition = endPartition;
    }

    /**
     * Returns the range of a bucket's keys in one partition, starting at {@code from} unless it is
     * null.
     */
    static KeyRange partitionRange(String bucket, int partition, byte @Nullable [] from) {
        return new KeyRange(bucket, PartitionId.of(partition), new byte[0], from, null, false);
    }

    /** The unread range of the current partition, or null after the last page. */
    @Nullable KeyRange remainingRange() {
        return remainingRange;
    }

    CompletableFuture<List<RangeOutcome.Entry>> next(int limit, int maxBytes) {
        KeyRange range = requireNonNull(remainingRange);
        int nextPartition = range.partition().value() + 1;
        CompletableFuture<RangeOutcome.Page> page =
                range.from() == null && !prefetched.isEmpty()
                        ? prefetched.remove()
                        : scope.range(range, limit, maxBytes);
        int window =
                Math.max(
                        MAX_PREFETCHED,
                        scope.loop.node.partitioner().partitions() / MAX_ROUND_TRIPS);
        while (prefetched.size() < Math.min(partitionsRead - 1, window)
                && nextPartition + prefetched.size() < endPartition) {
            prefetched.add(
                    scope.range(
                            partitionRange(range.bucket(), nextPartition + prefetched.size(), null),
                            limit,
                            SMALL_PAGE_BYTES));
        }
        return page.thenApply(result -> {
            byte[] last = result.next();
            if (last != null) {
                remainingRange = range.after(last);
            } else {
                remainingRange =
                        nextPartition < endPartition
                                ? partitionRange(range.bucket(), nextPartition, null)
                                : null;
                partitionsRead++;
            }
            return result.entries();
        });
    }
}
