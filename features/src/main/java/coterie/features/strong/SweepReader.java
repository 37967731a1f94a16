package coterie.features.strong;

import coterie.cluster.environment.TaskGroup;
import coterie.cluster.shard.PageWindow;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.replica.RegisterTrees;
import coterie.features.strong.replica.StoredRegister;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.scan.Page;
import coterie.storage.scan.RegisterLookup;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.scan.TableScan;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads a partition's registers for a sweep, page by page and within the background budget. A read
 * ends once the work for all its pages has.
 *
 * @param shouldContinue once it is false, reads end early
 */
record SweepReader(
        ShardContext shard,
        PageWindow window,
        RegisterTrees trees,
        PartitionId partition,
        BooleanSupplier shouldContinue) {

    private static final int PAGE_REGISTERS = 128;
    private static final long PAGE_BYTES = 256L << 10;

    /** Starts the work for a page's registers. */
    interface PageHandler {
        void handle(List<RegisterRowScan.Entry> entries, TaskGroup tasks);
    }

    private interface ScanAfter
            extends Function<@Nullable Key, TableScan<Page<RegisterRowScan.Entry, Key>>> {}

    void readAll(PageHandler handler, Runnable onDone) {
        TaskGroup pages = new TaskGroup(onDone);
        scan(
                after -> new RegisterRowScan(partition, after, PAGE_REGISTERS, PAGE_BYTES),
                handler,
                pages,
                pages::close);
    }

    void readTracked(SweepScope scope, PageHandler handler, Runnable onDone) {
        List<ScanAfter> lookups = new ArrayList<>();
        long[] hashes = scope.hashes();
        for (int from = 0; from < hashes.length; from += PAGE_REGISTERS) {
            long[] batch =
                    Arrays.copyOfRange(
                            hashes, from, Math.min(hashes.length, from + PAGE_REGISTERS));
            lookups.add(after -> new RegisterLookup(partition, batch, after, PAGE_BYTES));
        }
        List<Key> keys = scope.keys();
        for (int from = 0; from < keys.size(); from += PAGE_REGISTERS) {
            List<Key> batch = keys.subList(from, Math.min(keys.size(), from + PAGE_REGISTERS));
            lookups.add(after -> new RegisterLookup(partition, batch, after, PAGE_BYTES));
        }
        scanEach(lookups.iterator(), handler, new TaskGroup(onDone));
    }

    /**
     * Reads what a {@link RegisterSearch} finds.
     *
     * @param isUseful once it is false, the search fails
     */
    void readFound(
            @Nullable NodeId peer,
            BooleanSupplier isUseful,
            PageHandler handler,
            Consumer<RegisterSearch.Outcome> listener) {
        RegisterSearch.Outcome[] outcome = {RegisterSearch.Outcome.COMPLETE};
        TaskGroup pages = new TaskGroup(() -> listener.accept(outcome[0]));
        BiConsumer<List<RegisterLookup.Span>, Consumer<Boolean>> read =
                (spans, onRead) ->
                        scan(
                                after ->
                                        RegisterLookup.ofSpans(partition, spans, after, PAGE_BYTES),
                                handler,
                                pages,
                                () ->
                                        onRead.accept(
                                                shouldContinue.getAsBoolean()
                                                        && isUseful.getAsBoolean()));
        Consumer<RegisterSearch.Outcome> onSearched =
                result -> {
                    outcome[0] = result;
                    pages.close();
                };
        new RegisterSearch(shard, trees, partition, peer, read, onSearched).start();
    }

    private void scanEach(Iterator<ScanAfter> scans, PageHandler handler, TaskGroup pages) {
        if (scans.hasNext() && shouldContinue.getAsBoolean()) {
            scan(scans.next(), handler, pages, () -> scanEach(scans, handler, pages));
        } else {
            pages.close();
        }
    }

    private void scan(ScanAfter scanAfter, PageHandler handler, TaskGroup pages, Runnable onRead) {
        window.scan(
                scanAfter,
                shouldContinue,
                (page, onDone) -> {
                    for (RegisterRowScan.Entry entry : page.entries()) {
                        long _ =
                                shard.budget()
                                        .spend(
                                                StoredRegister.OVERHEAD_BYTES
                                                        + entry.row().sizeBytes());
                    }
                    TaskGroup tasks = new TaskGroup(pages.add(onDone));
                    handler.handle(page.entries(), tasks);
                    tasks.close();
                },
                onRead);
    }
}
