package coterie.storage.core;

import coterie.storage.Listing;
import coterie.storage.Scan;
import coterie.storage.TableScan;
import coterie.storage.table.SideReader;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs scans and listings in the background, one bounded page at a time. It releases its view of
 * the tables after each page.
 */
final class BackgroundReader {

    private final Tables tables;
    private final WriteBuffers layers;
    private final Writer writer;
    private final EngineRuntime host;

    BackgroundReader(Tables tables, WriteBuffers layers, Writer writer, EngineRuntime host) {
        this.tables = tables;
        this.layers = layers;
        this.writer = writer;
        this.host = host;
    }

    /** Always responds, with null if nothing could be read. */
    <P> void scan(
            TableScan<P> scan, SideReader.Unreadable unreadable, Consumer<@Nullable P> listener) {
        boolean isTaken =
                !writer.hasEnded()
                        && host.readMuch(() -> {
                            P page = read(scan, unreadable);
                            host.post(() -> listener.accept(page));
                        });
        if (!isTaken) {
            host.post(() -> listener.accept(null));
        }
    }

    private <P> @Nullable P read(TableScan<P> scan, SideReader.Unreadable unreadable) {
        if (writer.hasEnded()) {
            return null;
        }
        // Records show what reads show. The other tables show only what is synced.
        OverlayStack above =
                scan instanceof Scan || scan instanceof Listing
                        ? layers.visible()
                        : layers.synced();
        try (ReadView view = tables.background().renew()) {
            return new PageReader(above, view).read(scan, unreadable);
        } catch (ClosedStoreException _) {
            host.log().log(System.Logger.Level.DEBUG, "closed while reading");
        } catch (RuntimeException e) {
            host.log().log(System.Logger.Level.ERROR, "a scan failed", e);
        }
        return null;
    }
}
