package coterie.storage.core;

import coterie.ring.Key;
import coterie.storage.CellListing;
import coterie.storage.CellScan;
import coterie.storage.Held;
import coterie.storage.HintScan;
import coterie.storage.Listing;
import coterie.storage.Scan;
import coterie.storage.TombstoneScan;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.Output;
import coterie.storage.table.CellRows;
import coterie.storage.table.Rows;
import coterie.storage.table.SideReader;
import coterie.storage.table.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads much: scans and listings, each in bounded steps, none of which keeps its view of the tables
 * once it is over.
 */
final class BackgroundReader {

    /** The most keys that one step of a listing looks at, live or not. */
    static final int MAX_EXAMINED_KEYS = 1_000;

    /** The bytes of records after which a step of a listing ends. */
    static final long MAX_EXAMINED_BYTES = 16L << 20;

    private final Tables tables;
    private final Layers layers;
    private final Writer writer;
    private final Host host;
    private final PartitionScan scans;

    BackgroundReader(Tables tables, Layers layers, Writer writer, Host host) {
        this.tables = tables;
        this.layers = layers;
        this.writer = writer;
        this.host = host;
        this.scans = new PartitionScan(tables);
    }

    void scan(Scan scan, Consumer<Scan.@Nullable Page> listener) {
        read(listener, () -> scans.read(scan, tables.background(), layers.visible()));
    }

    void list(Listing listing, Consumer<Listing.@Nullable Page> listener) {
        read(listener, () -> list(listing));
    }

    void hints(
            HintScan scan,
            SideReader.Unreadable unreadable,
            Consumer<HintScan.@Nullable Page> listener) {
        read(listener, () -> beside(rows -> SideReader.hints(rows, scan, unreadable)));
    }

    void tombstones(TombstoneScan scan, Consumer<TombstoneScan.@Nullable Page> listener) {
        read(listener, () -> beside(rows -> SideReader.tombstones(rows, scan)));
    }

    void scanCells(CellScan scan, Consumer<CellScan.@Nullable Page> listener) {
        read(listener, () -> beside(rows -> CellRows.scan(rows, scan)));
    }

    void listCells(CellListing listing, Consumer<CellListing.@Nullable Page> listener) {
        read(listener, () -> beside(rows -> CellRows.list(rows, listing)));
    }

    private <T> T beside(Function<Rows, T> read) {
        Above above = layers.synced();
        try (ReadView view = tables.background().renew()) {
            return read.apply(new LayeredRows(above, view));
        }
    }

    /** Answers in any case, with null where nothing could be read. */
    private <T> void read(Consumer<@Nullable T> listener, Supplier<T> read) {
        boolean isTaken =
                !writer.hasEnded()
                        && host.readMuch(() -> {
                            T page = pageOf(read);
                            host.post(() -> listener.accept(page));
                        });
        if (!isTaken) {
            host.post(() -> listener.accept(null));
        }
    }

    private <T> @Nullable T pageOf(Supplier<T> read) {
        try {
            return writer.hasEnded() ? null : read.get();
        } catch (ClosedStoreException _) {
            host.log().log(System.Logger.Level.DEBUG, "closed while reading");
        } catch (RuntimeException e) {
            host.log().log(System.Logger.Level.ERROR, "a scan failed", e);
        }
        return null;
    }

    private Listing.Page list(Listing listing) {
        byte[] prefix = listingKey(listing, listing.prefix());
        byte[] after = listing.after();
        byte[] from =
                after != null && Arrays.compareUnsigned(after, listing.prefix()) >= 0
                        ? Walk.behind(listingKey(listing, after))
                        : prefix;
        Above above = layers.visible();
        List<byte[]> keys = new ArrayList<>();
        int examined = 0;
        long bytes = 0;
        byte[] last = null;
        try (ReadView view = tables.background().renew();
                Walk walk = new Walk(above, view, Table.LISTING, prefix, from)) {
            while (walk.next()) {
                if (keys.size() >= listing.limit()
                        || examined >= MAX_EXAMINED_KEYS
                        || bytes >= MAX_EXAMINED_BYTES) {
                    return new Listing.Page(keys, last);
                }
                int start = prefix.length - listing.prefix().length;
                last = Arrays.copyOfRange(walk.key(), start, walk.key().length);
                byte[] recordKey =
                        KeyCodec.recordKey(listing.partition(), Key.of(listing.bucket(), last));
                Held applied = above.get(recordKey);
                Held held = applied != null ? applied : view.record(recordKey);
                if (held instanceof Held.Damaged || listing.isLive(held.siblings())) {
                    keys.add(last);
                }
                examined++;
                bytes += walk.key().length + held.siblings().sizeBytes();
            }
        }
        return new Listing.Page(keys, null);
    }

    private static byte[] listingKey(Listing listing, byte[] key) {
        Output out = new Output();
        KeyCodec.encodeListingKey(out, listing.partition(), listing.bucket(), key);
        return out.toBytes();
    }
}
