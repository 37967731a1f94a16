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
 * Reads one page of a query or scan, before the filter is applied. An index entry is skipped unless
 * its item currently has that index key, so an index is always consistent with its table.
 */
public final class PageReader {
    static final int MAX_BYTES = 1 << 20;
    private static final int PARALLEL_ITEM_READS = 16;

    /**
     * A page may end early when time runs short, because a megabyte of small index entries might
     * never be read in time. Many clients treat a short page as the last one, so this requires a
     * request without a limit, and at least this many items.
     */
    private static final int MIN_ITEMS_TO_END_EARLY = 1_000;

    private final Scope scope;
    private final EntryCollector collector;
    private final PageRequest request;
    private final List<Item> items = new ArrayList<>();
    private @Nullable TruncatedGroup truncatedGroup;
    private byte[] lastOfferedPosition = {};
    private long bytes;
    private int examinedEntries;

    /**
     * The items of a page, in order.
     *
     * @param mayHaveMore whether the page ended at a limit; as in DynamoDB, the next page may be
     *     empty
     */
    public record Page(List<Item> items, boolean mayHaveMore) {}

    PageReader(Scope scope, EntryCollector collector, PageRequest request) {
        this.scope = scope;
        this.collector = collector;
        this.request = request;
    }

    /** Reads from one partition key. The start key must be within the range. */
    public CompletableFuture<Page> query(
            byte[] partitionKey, SortKeyRange range, boolean isReverse) {
        truncatedGroup = new TruncatedGroup(request, range, isReverse);
        byte[] prefix = StorageKeys.prefix(partitionKey);
        byte[] from = range.from() == null ? null : StorageKeys.prefix(prefix, range.from());
        byte[] before = range.before() == null ? null : StorageKeys.prefix(prefix, range.before());
        if (before != null && before.length == StorageKeys.TRUNCATED_PREFIX_BYTES) {
            before = StorageKeys.prefixEnd(before);
        }
        if (request.exclusiveStartKey() != null) {
            byte[] position = request.position(request.exclusiveStartKey());
            byte[] groupPrefix =
                    StorageKeys.isTruncated(position)
                            ? Arrays.copyOf(position, StorageKeys.TRUNCATED_PREFIX_BYTES)
                            : null;
            if (isReverse) {
                before = groupPrefix == null ? position : StorageKeys.prefixEnd(groupPrefix);
            } else {
                from = groupPrefix == null ? StorageKeys.prefixEnd(position) : groupPrefix;
            }
        }
        return fillPage(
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
     * Reads from one segment of a parallel scan. A segment is a range of partitions, so ring
     * changes do not move keys between segments.
     */
    public CompletableFuture<Page> scan(int segment, int segments) {
        long partitions = scope.loop.node.partitioner().partitions();
        int first = (int) Math.ceilDiv(segment * partitions, segments);
        int end = (int) Math.ceilDiv((segment + 1) * partitions, segments);
        byte[] from = null;
        if (request.exclusiveStartKey() != null) {
            byte[] position = request.position(request.exclusiveStartKey());
            int partition = partitionOf(position).value();
            if (partition < first || partition >= end) {
                throw validation(
                        "The provided starting key is invalid: Invalid ExclusiveStartKey. Please"
                                + " use ExclusiveStartKey with correct Segment. TotalSegments: {} Segment: {}",
                        segments,
                        segment);
            }
            first = partition;
            from = StorageKeys.prefixEnd(position);
        }
        return fillPage(
                new RangePages(
                        scope,
                        first == end
                                ? null
                                : RangePages.partitionRange(request.bucket(), first, from),
                        end));
    }

    private PartitionId partitionOf(byte[] key) {
        return scope.loop.node.partitioner().of(Key.of(request.bucket(), key));
    }

    private CompletableFuture<Page> fillPage(RangePages pages) {
        return read(pages)
                .exceptionally(failure -> {
                    DynamoException error = Futures.asError(failure);
                    throw scope.remainingNanos() > 0
                            ? error
                            : new DynamoException(
                                    error.type(),
                                    DynamoException.formatMessage(
                                            "{}. The page had {} items by then; a lower Limit may help",
                                            error.getMessage(),
                                            items.size()));
                });
    }

    private CompletableFuture<Page> read(RangePages pages) {
        if (pages.remainingRange() == null) {
            if (truncatedGroup != null) {
                truncatedGroup.flush(this::addToPage);
            }
            return completedFuture(new Page(items, isFull()));
        }
        // Fetches the number of items still needed, plus the number of entries skipped so far.
        int limit =
                Math.clamp(
                        (long) request.limit() + examinedEntries - 2L * items.size(),
                        1,
                        RangeRequest.MAX_LIMIT);
        return pages.next(limit, (int) Math.max(RangePages.SMALL_PAGE_BYTES, MAX_BYTES - bytes))
                .thenCompose(entries -> {
                    examinedEntries += entries.size();
                    return consumeEntries(entries.iterator(), pages);
                });
    }

    private CompletableFuture<Page> consumeEntries(
            Iterator<RangeOutcome.Entry> entries, RangePages pages) {
        Index index = request.index();
        while (index == null && entries.hasNext() && !isFull()) {
            RangeOutcome.Entry entry = entries.next();
            offer(entry.key().bytes(), StoredItem.of(entry.strongValue()).item());
        }
        boolean hasMore = entries.hasNext() || pages.remainingRange() != null;
        boolean mayEndEarly =
                request.limit() == Integer.MAX_VALUE && items.size() >= MIN_ITEMS_TO_END_EARLY;
        if (isFull() || (hasMore && mayEndEarly && scope.isPastHalfTimeout())) {
            return completedFuture(new Page(items, true));
        }
        return index != null && entries.hasNext()
                ? readIndexedItems(index, entries).thenCompose(_ -> consumeEntries(entries, pages))
                : read(pages);
    }

    /** Reads the items of the next few index entries. */
    private CompletableFuture<Void> readIndexedItems(
            Index index, Iterator<RangeOutcome.Entry> entries) {
        String bucket = StorageKeys.bucket(request.table().id());
        Map<Key, CompletableFuture<StoredItem>> reads = new HashMap<>();
        CompletableFuture<Void> inOrder = Futures.done();
        while (entries.hasNext() && reads.size() < PARALLEL_ITEM_READS) {
            RangeOutcome.Entry entry = entries.next();
            Key itemKey = Key.of(bucket, requireNonNull(entry.strongValue()).content().bytes());
            inOrder =
                    inOrder.thenAcceptBoth(
                            reads.computeIfAbsent(itemKey, scope::readItem),
                            (_, stored) -> consumeIndexEntry(index, entry.key(), itemKey, stored));
        }
        return inOrder;
    }

    private void consumeIndexEntry(Index index, Key entry, Key itemKey, StoredItem stored) {
        byte[] position = Arrays.copyOf(entry.bytes(), entry.bytes().length - Long.BYTES);
        Item item = stored.item();
        if (!stored.references(entry)) {
            collector.reportSuspectedOrphan(entry, itemKey);
            if (!index.includesItem(item) || !Arrays.equals(position, request.position(item))) {
                return;
            }
        }
        if (!Arrays.equals(position, lastOfferedPosition)) {
            offer(position, request.needsFullItems() ? item : index.project(item));
        }
    }

    private void offer(byte[] position, Item item) {
        lastOfferedPosition = position;
        if (truncatedGroup == null) {
            addToPage(item);
        } else {
            truncatedGroup.offer(position, item, this::addToPage);
        }
    }

    private void addToPage(Item item) {
        if (!isFull()) {
            scope.reserveMemory(item.heapBytes());
            items.add(item);
            bytes += item.sizeBytes();
        }
    }

    private boolean isFull() {
        return items.size() >= request.limit() || bytes >= MAX_BYTES;
    }
}
