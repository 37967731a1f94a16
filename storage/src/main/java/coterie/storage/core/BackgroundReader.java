package coterie.storage.core;

import coterie.ring.Partitioner;
import coterie.storage.core.memtable.LayeredRows;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.read.MergedListingReader;
import coterie.storage.core.read.PageReader;
import coterie.storage.core.read.RangeReader;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.tables.ClosedStoreException;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.write.DotSequence;
import coterie.storage.core.write.Writer;
import coterie.storage.scan.ChangeScan;
import coterie.storage.scan.Listing;
import coterie.storage.scan.RangeScan;
import coterie.storage.scan.RegisterListing;
import coterie.storage.scan.Scan;
import coterie.storage.scan.ScrubScan;
import coterie.storage.scan.TableScan;
import coterie.storage.table.ChangeIndexRows;
import coterie.storage.table.SideTableReader;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs scans and listings in the background, one bounded page at a time. It releases its view of
 * the tables after each page.
 */
final class BackgroundReader {

    /**
     * A busy shard may take pages from its mailbox more slowly than this reader posts them. Once
     * this many bytes wait there, range reads and listings of strong keys return null, so that
     * their pages cannot fill the heap.
     */
    private static final long MAX_UNDELIVERED_BYTES = 8 << 20;

    private final Tables tables;
    private final WriteBuffers buffers;
    private final Writer writer;
    private final EngineRuntime runtime;
    private final Partitioner partitioner;
    private final DotSequence dotSequence;
    private final RowScrubber scrubber;
    private final AtomicLong undeliveredBytes = new AtomicLong();

    /**
     * One prefetch for each queued range read of a collection. A range read that has to wait for
     * the disk runs them, so that the queued reads share its wait.
     */
    private final Queue<Consumer<SortedTables.View>> beginnings = new ConcurrentLinkedQueue<>();

    BackgroundReader(
            Tables tables,
            WriteBuffers buffers,
            Writer writer,
            EngineRuntime runtime,
            Partitioner partitioner,
            DotSequence dotSequence,
            RowScrubber scrubber) {
        this.scrubber = scrubber;
        this.partitioner = partitioner;
        this.dotSequence = dotSequence;
        this.tables = tables;
        this.buffers = buffers;
        this.writer = writer;
        this.runtime = runtime;
    }

    /** Always calls the listener, with null if the page could not be read. */
    <P> void scan(
            TableScan<P> scan,
            SideTableReader.UnreadableHintListener onCorruptHint,
            Consumer<@Nullable P> listener) {
        Runnable withdraw = announce(scan);
        boolean isScheduled =
                !writer.isTerminated()
                        && runtime.submitBackgroundRead(
                                scan instanceof RangeScan,
                                () -> {
                                    withdraw.run();
                                    readAndDeliver(scan, onCorruptHint, listener);
                                });
        if (!isScheduled) {
            withdraw.run();
            runtime.post(() -> listener.accept(null));
        }
    }

    private <P> void readAndDeliver(
            TableScan<P> scan,
            SideTableReader.UnreadableHintListener onCorruptHint,
            Consumer<@Nullable P> listener) {
        RangeReader ranges = new RangeReader(tables, buffers, beginnings::poll);
        // Only these scans count towards MAX_UNDELIVERED_BYTES: clients can start any number of
        // them, and their pages hold values.
        boolean isLimited =
                scan instanceof RangeScan
                        || scan instanceof RegisterListing
                        || scan instanceof Listing.Merged.OfRecords
                        || scan instanceof Listing.Merged.OfRegisters;
        P page =
                isLimited && undeliveredBytes.get() >= MAX_UNDELIVERED_BYTES
                        ? null
                        : tryRead(() -> readPage(scan, ranges, onCorruptHint));
        long bytes = isLimited ? ranges.rowBytes() : 0;
        undeliveredBytes.addAndGet(bytes);
        runtime.post(() -> {
            undeliveredBytes.addAndGet(-bytes);
            listener.accept(page);
        });
    }

    /**
     * Registers a queued range read of one collection, so that an earlier read that waits for the
     * disk also loads this read's first pages. Returns the action that unregisters it.
     */
    private Runnable announce(TableScan<?> scan) {
        if (!(scan instanceof RangeScan<?> range && RangeReader.isOneCollection(range))) {
            return () -> {};
        }
        Consumer<SortedTables.View> beginning = view -> RangeReader.touchBeginning(range, view);
        beginnings.add(beginning);
        return () -> beginnings.remove(beginning);
    }

    /** See {@link Engine#enableChecksums}. */
    void enableChecksums() {
        if (scrubber.allowChecksums()) {
            boolean _ =
                    runtime.submitBackgroundRead(
                            false, () -> tryRead(scrubber::addChecksumsIfSmall));
        }
    }

    private <P> @Nullable P tryRead(Supplier<@Nullable P> read) {
        if (writer.isTerminated()) {
            return null;
        }
        try {
            return read.get();
        } catch (CorruptShardException e) {
            tables.reportFatalCorruption(e);
        } catch (ClosedStoreException _) {
            runtime.logger().log(System.Logger.Level.DEBUG, "closed while reading");
        } catch (RuntimeException e) {
            runtime.logger().log(System.Logger.Level.ERROR, "a scan failed", e);
        }
        return null;
    }

    /**
     * Must run atomically with respect to commits. Otherwise a key that moves within the index
     * could be missed at both positions.
     */
    private ChangeScan.@Nullable Result readChanges(ChangeScan scan) {
        long sequence = dotSequence.state().sequence();
        OverlayStack overlays = buffers.syncedOverlays();
        try (ReadView view = tables.scanView().open()) {
            return new ChangeIndexRows(new LayeredRows(overlays, view))
                    .page(scan, partitioner, sequence);
        }
    }

    @SuppressWarnings("unchecked") // each scan type declares its result type
    private <P> @Nullable P readPage(
            TableScan<P> scan,
            RangeReader ranges,
            SideTableReader.UnreadableHintListener onCorruptHint) {
        return switch (scan) {
            case ScrubScan step -> (P) scrubber.run(step);
            case Listing listing -> (P) ranges.keys(listing);
            case RegisterListing listing -> (P) ranges.registers(listing);
            case Listing.Merged.OfKeys keys -> (P) MergedListingReader.read(ranges, keys);
            case Listing.Merged.OfRecords keys -> (P) MergedListingReader.read(ranges, keys);
            case Listing.Merged.OfRegisters keys -> (P) MergedListingReader.read(ranges, keys);
            case RangeScan.OfRecords range -> (P) ranges.records(range);
            case RangeScan.OfRegisters range -> (P) ranges.registers(range);
            default -> readTablePage(scan, onCorruptHint);
        };
    }

    @SuppressWarnings("unchecked") // each scan type declares its result type
    private <P> @Nullable P readTablePage(
            TableScan<P> scan, SideTableReader.UnreadableHintListener onCorruptHint) {
        ChangeScan.Result changes =
                scan instanceof ChangeScan changeScan
                        ? buffers.readAtomically(() -> readChanges(changeScan))
                        : null;
        if (scan instanceof ChangeScan changeScan
                && (changes == null || changeScan.filter().forRegisters())) {
            return (P) changes;
        }
        // Scans of records see the same data as point reads.
        // Scans of other tables see only synced data.
        OverlayStack overlays =
                scan instanceof Scan ? buffers.visibleOverlays() : buffers.syncedOverlays();

        try (ReadView view = tables.scanView().open()) {
            PageReader reader = new PageReader(overlays, view);
            return changes == null
                    ? reader.read(scan, onCorruptHint)
                    : (P) reader.withContexts(changes, partitioner);
        }
    }
}
