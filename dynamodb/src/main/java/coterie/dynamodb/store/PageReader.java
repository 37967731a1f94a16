package coterie.dynamodb.store;

import static coterie.dynamodb.value.DynamoException.validation;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads one page of a query or scan, before the filter. An index entry counts only if its item has
 * that index key, so an index shows exactly what the table does.
 */
public final class PageReader {
    static final int MAX_BYTES = 1 << 20;
    private static final int PARALLEL_ITEM_READS = 16;

    /**
     * Many clients take a short page for the last one. So only a page without a limit may end for
     * lack of time, and only with this many items: a megabyte of small index entries might never be
     * read in time.
     */
    private static final int MIN_LATE_ITEMS = 1_000;

    private final Scope scope;
    private final EntryCollector collector;
    private final PageRequest request;
    private final List<Item> items = new ArrayList<>();
    private @Nullable TruncatedGroup group;
    private byte[] lastOffered = {};
    private long bytes;
    private int examined;

    /**
     * The items in order.
     *
     * @param mayContinue whether it ended at a limit; as in DynamoDB, the next page may be empty
     */
    public record Page(List<Item> items, boolean mayContinue) {}

    PageReader(Scope scope, EntryCollector collector, PageRequest request) {
        this.scope = scope;
        this.collector = collector;
        this.request = request;
    }

    /** Reads from one partition key. The start key must be within the range. */
    public CompletableFuture<Page> query(byte[] partitionKey, SortRange range, boolean isReverse) {
        group = new TruncatedGroup(request, range, isReverse);
        byte[] prefix = StorageKeys.prefix(partitionKey);
        byte[] from = range.from() == null ? null : StorageKeys.prefix(prefix, range.from());
        byte[] before = range.before() == null ? null : StorageKeys.prefix(prefix, range.before());
        if (before != null && before.length == StorageKeys.TRUNCATED_BYTES) {
            before = StorageKeys.above(before);
        }
        if (request.start() != null) {
            byte[] position = request.position(request.start());
            byte[] groupPrefix =
                    StorageKeys.isTruncated(position)
                            ? Arrays.copyOf(position, StorageKeys.TRUNCATED_BYTES)
                            : null;
            if (isReverse) {
                before = groupPrefix == null ? position : StorageKeys.above(groupPrefix);
            } else {
                from = groupPrefix == null ? StorageKeys.above(position) : groupPrefix;
            }
        }
        return fill(
                new RangePages(
                        scope,
                        new KeyRange(
                                request.bucket(),
                                partitionOf(prefix),
                                prefix,
                                from,
                                before,
                                isReverse),
                        0));
    }

    /**
     * Reads from one segment. Segments consist of partitions, between which ring changes move no
     * keys.
     */
    public CompletableFuture<Page> scan(int segment, int segments) {
        long partitions = scope.loop.cluster.partitioner().partitions();
        int first = (int) Math.ceilDiv(segment * partitions, segments);
        int end = (int) Math.ceilDiv((segment + 1) * partitions, segments);
        byte[] from = null;
        if (request.start() != null) {
            byte[] position = request.position(request.start());
            int partition = partitionOf(position).value();
            if (partition < first || partition >= end) {
                throw validation(
                        "The provided starting key is invalid: Invalid ExclusiveStartKey. Please"
                                + " use ExclusiveStartKey with correct Segment. TotalSegments: {} Segment: {}",
                        segments,
                        segment);
            }
            first = partition;
            from = StorageKeys.above(position);
        }
        return fill(
                new RangePages(
                        scope,
                        first == end ? null : RangePages.ofPartition(request.bucket(), first, from),
                        end));
    }

    private PartitionId partitionOf(byte[] key) {
        return scope.loop.cluster.partitioner().of(Key.of(request.bucket(), key));
    }

    private CompletableFuture<Page> fill(RangePages pages) {
        return read(pages)
                .exceptionally(failure -> {
                    DynamoException error = Futures.asError(failure);
                    throw scope.remainingNanos() > 0
                            ? error
                            : new DynamoException(
                                    error.type(),
                                    DynamoException.fill(
                                            "{}. The page had {} items by then; a lower Limit may help",
                                            error.getMessage(),
                                            items.size()));
                });
    }

    private CompletableFuture<Page> read(RangePages pages) {
        if (pages.rest() == null) {
            if (group != null) {
                group.flush(this::accept);
            }
            return completedFuture(new Page(items, isFull()));
        }
        // Pages grow with the number of entries that did not count.
        int limit =
                Math.clamp(
                        (long) request.limit() + examined - 2L * items.size(),
                        1,
                        RangeRequest.MAX_LIMIT);
        return pages.next(limit, (int) Math.max(RangePages.SMALL_PAGE_BYTES, MAX_BYTES - bytes))
                .thenCompose(entries -> {
                    examined += entries.size();
                    return take(entries.iterator(), pages);
                });
    }

    private CompletableFuture<Page> take(Iterator<RangeOutcome.Entry> entries, RangePages pages) {
        Index index = request.index();
        while (index == null && entries.hasNext() && !isFull()) {
            RangeOutcome.Entry entry = entries.next();
            offer(entry.key().bytes(), StoredItem.of(entry.strong()).item());
        }
        boolean hasMore = entries.hasNext() || pages.rest() != null;
        boolean mayEndEarly =
                request.limit() == Integer.MAX_VALUE && items.size() >= MIN_LATE_ITEMS;
        if (isFull() || (hasMore && mayEndEarly && scope.isLate())) {
            return completedFuture(new Page(items, true));
        }
        return index != null && entries.hasNext()
                ? resolve(index, entries).thenCompose(_ -> take(entries, pages))
                : read(pages);
    }

    /** Reads the items of the next few index entries. */
    private CompletableFuture<Void> resolve(Index index, Iterator<RangeOutcome.Entry> entries) {
        String bucket = StorageKeys.bucket(request.table().id());
        Map<Key, CompletableFuture<StoredItem>> reads = new HashMap<>();
        CompletableFuture<Void> inOrder = Futures.done();
        while (entries.hasNext() && reads.size() < PARALLEL_ITEM_READS) {
            RangeOutcome.Entry entry = entries.next();
            Key itemKey = Key.of(bucket, requireNonNull(entry.strong()).content().bytes());
            inOrder =
                    inOrder.thenAcceptBoth(
                            reads.computeIfAbsent(itemKey, scope::readItem),
                            (_, stored) -> takeEntry(index, entry.key(), itemKey, stored));
        }
        return inOrder;
    }

    private void takeEntry(Index index, Key entry, Key itemKey, StoredItem stored) {
        byte[] position = Arrays.copyOf(entry.bytes(), entry.bytes().length - Long.BYTES);
        Item item = stored.item();
        if (!stored.needs(entry)) {
            collector.suspect(entry, itemKey);
            if (!index.covers(item) || !Arrays.equals(position, request.position(item))) {
                return;
            }
        }
        if (!Arrays.equals(position, lastOffered)) {
            offer(position, request.fetchesItems() ? item : index.project(item));
        }
    }

    private void offer(byte[] position, Item item) {
        lastOffered = position;
        if (group == null) {
            accept(item);
        } else {
            group.offer(position, item, this::accept);
        }
    }

    private void accept(Item item) {
        if (!isFull()) {
            scope.hold(item.heapBytes());
            items.add(item);
            bytes += item.sizeBytes();
        }
    }

    private boolean isFull() {
        return items.size() >= request.limit() || bytes >= MAX_BYTES;
    }
}
