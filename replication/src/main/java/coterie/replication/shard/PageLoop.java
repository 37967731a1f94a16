package coterie.replication.shard;

import coterie.ring.Key;
import coterie.storage.Page;
import coterie.storage.TableScan;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a partition in the background, page by page, with a pause after each page.
 *
 * @param <E> an entry of a page
 */
public final class PageLoop<E> {

    /** The pause after the storage engine was too busy to read. */
    private static final long RETRY_NANOS = 1_000_000_000L;

    private final ShardContext shard;
    private final Function<@Nullable Key, TableScan<Page<E, Key>>> scanAfter;
    private final BooleanSupplier isWanted;
    private @Nullable Key position;

    /**
     * @param isWanted once it is false, the loop ends early
     */
    public PageLoop(
            ShardContext shard,
            Function<@Nullable Key, TableScan<Page<E, Key>>> scanAfter,
            BooleanSupplier isWanted) {
        this.shard = shard;
        this.scanAfter = scanAfter;
        this.isWanted = isWanted;
    }

    /** The key after which the current page begins, or null at the start of the partition. */
    public @Nullable Key position() {
        return position;
    }

    /**
     * Continues from the current position.
     *
     * @param handler processes a page, then passes the pause to its second argument. If it does
     *     not, the loop stops, and the next run repeats the page
     */
    public void run(BiConsumer<Page<E, Key>, LongConsumer> handler, Runnable ended) {
        Runnable again = () -> run(handler, ended);
        shard.engine()
                .scan(
                        scanAfter.apply(position),
                        page -> {
                            if (!isWanted.getAsBoolean()) {
                                ended.run();
                            } else if (page == null) {
                                shard.environment().after(RETRY_NANOS, again);
                            } else {
                                handler.accept(
                                        page,
                                        pauseNanos -> {
                                            position = page.resumeAfter();
                                            shard.environment()
                                                    .after(
                                                            pauseNanos,
                                                            position == null ? ended : again);
                                        });
                            }
                        });
    }
}
