package coterie.dynamodb.store;

import static coterie.dynamodb.value.DynamoException.validation;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.scan.KeyRange;
import coterie.storage.version.Content;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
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
    private static final int PARALLEL_ITEM_READS = 32;

    /**
     * A page ends early rather than time out on every attempt. Many clients treat a short page as
     * the last one, so it must have at least this many items.
     */
    private static final int MIN_ITEMS_TO_END_EARLY = 100;

    /** With this many items, a page without a limit ends after half of the timeout. */
    private static final int AMPLE_ITEMS = 1_000;

    private final Scope scope;
    private final EntryCollector collector;
    private final ItemRepair repair;
    private final PageRequest request;
    private final List<Item> items = new ArrayList<>();
    private final Deque<RangeOutcome.Entry> fetched = new ArrayDeque<>();
    private @Nullable TruncatedGroup truncatedGroup;
    private byte[] lastOfferedPosition = {};

    /** The last expired item, if it follows all items of the page. */
    private @Nullable Content lastExpired;

    private long bytes;
    private int examinedEntries;

    /**
     * The items of a page, in order.
     *
     * @param lastEvaluated the item after which to continue, if the page ended at a limit; as in
     *     DynamoDB, the next page may be empty
     */
    public record Page(List<Item> items, @Nullable Item lastEvaluated) {}

    PageReader(Scope scope, EntryCollector collector, ItemRepair repair, PageRequest request) {
        this.scope = scope;
        this.collector = collector;
        this.repair = repair;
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
                    if (mayEndEarly()) {
                        return unfinishedPage();
                    }
                    throw scope.remainingNanos() > 0
                            ? error
                            : new DynamoException(
                                    error.type(),
                                    DynamoException.formatMessage(
                                            "{}. The page had {} items by then; a lower Limit may help",
                                            error.getMessage(),
                                            items.size()));
                })
                .thenApply(page -> {
                    // The node may have learned of a loss since it read the description.
                    Index index = request.index();
                    if (index != null
                            && request.table().lossEpoch() < scope.loop.node.lossEpoch()) {
                        throw index.rebuildingError();
                    }
                    return page;
                });
    }

    private CompletableFuture<Page> read(RangePages pages) {
        Index index = request.index();
        if (index == null && !fetched.isEmpty() && !isFull()) {
            return offerFetchedItems().thenCompose(_ -> read(pages));
        }
        boolean isAllFetched = pages.remainingRange() == null;
        if (isAllFetched && fetched.isEmpty()) {
            if (truncatedGroup != null) {
                truncatedGroup.flush(this::addToPage);
            }
            return completedFuture(isFull() ? unfinishedPage() : new Page(items, null));
        }
        if (isFull() || mayEndEarly()) {
            return completedFuture(unfinishedPage());
        }
        // The number of items still needed, plus the number of entries skipped so far.
        int wanted =
                Math.clamp(
                        (long) request.limit() + examinedEntries - 2L * items.size(),
                        1,
                        RangeRequest.MAX_LIMIT);
        // A batch spans partitions, or a scan would take a round trip for each of them.
        int batch = Math.min(wanted, PARALLEL_ITEM_READS);
        if (index != null && (isAllFetched || fetched.size() >= batch)) {
            return readIndexedItems(index, batch).thenCompose(_ -> read(pages));
        }
        return pages.next(
                        wanted - fetched.size(),
                        (int) Math.max(RangePages.SMALL_PAGE_BYTES, MAX_BYTES - bytes))
                .thenCompose(entries -> {
                    entries.forEach(this::addFetched);
                    return read(pages);
                });
    }

    private void addFetched(RangeOutcome.Entry entry) {
        if (request.index() != null && StoredItem.hasExpired(request.table(), contentOf(entry))) {
            examinedEntries++;
        } else {
            fetched.add(entry);
        }
    }

    private static Content contentOf(RangeOutcome.Entry entry) {
        return requireNonNull(entry.strongValue()).content();
    }

    private RangeOutcome.Entry nextEntry() {
        examinedEntries++;
        return fetched.remove();
    }

    private Page unfinishedPage() {
        return new Page(
                List.copyOf(items),
                lastExpired == null ? items.getLast() : StoredItem.attributesOf(lastExpired));
    }

    private boolean mayEndEarly() {
        return (request.limit() == Integer.MAX_VALUE && items.size() >= AMPLE_ITEMS)
                ? scope.isPastHalfTimeout()
                : (items.size() >= MIN_ITEMS_TO_END_EARLY || lastExpired != null)
                        && scope.remainingNanos() < Loop.SECOND;
    }

    /** Items join the page only after their repair, because a failure may end the page early. */
    private CompletableFuture<Void> offerFetchedItems() {
        List<RangeOutcome.Entry> entries = new ArrayList<>();
        Map<Key, StoredItem> decoded = new LinkedHashMap<>();
        long heapBytes = 0;
        while (!fetched.isEmpty() && heapBytes < MAX_BYTES) {
            RangeOutcome.Entry entry = nextEntry();
            StoredItem stored = StoredItem.of(request.table(), entry.strongValue());
            entries.add(entry);
            decoded.put(entry.key(), stored);
            heapBytes += stored.item().heapBytes();
        }
        return repair.repairPage(request.table(), decoded)
                .thenRun(() -> {
                    for (RangeOutcome.Entry entry : entries) {
                        Item item = requireNonNull(decoded.get(entry.key())).item();
                        if (item.isEmpty()) {
                            skipExpired(entry);
                        } else {
                            offer(entry.key().bytes(), item);
                        }
                    }
                });
    }

    /** A page can end at an expired item, or a long run of them would time out on every attempt. */
    private void skipExpired(RangeOutcome.Entry entry) {
        if (truncatedGroup != null) {
            if (StorageKeys.isTruncated(entry.key().bytes())) {
                return;
            }
            truncatedGroup.flush(this::addToPage);
        }
        if (!isFull()) {
            lastExpired = contentOf(entry);
        }
    }

    /** Reads the items of the next few index entries. */
    private CompletableFuture<Void> readIndexedItems(Index index, int count) {
        String bucket = StorageKeys.bucket(request.table().id());
        Map<Key, CompletableFuture<StoredItem>> reads = new HashMap<>();
        CompletableFuture<Void> inOrder = Futures.done();
        while (!fetched.isEmpty() && reads.size() < count) {
            RangeOutcome.Entry entry = nextEntry();
            Key itemKey = Key.of(bucket, contentOf(entry).bytes());
            inOrder =
                    inOrder.thenAcceptBoth(
                            reads.computeIfAbsent(
                                    itemKey, key -> repair.read(request.table(), key)),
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
            lastExpired = null;
            bytes += item.sizeBytes();
        }
    }

    private boolean isFull() {
        return items.size() >= request.limit() || bytes >= MAX_BYTES;
    }
}
