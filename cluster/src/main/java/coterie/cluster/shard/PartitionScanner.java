package coterie.cluster.shard;

import coterie.ring.Key;
import coterie.storage.scan.Page;
import coterie.storage.scan.TableScan;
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
public final class PartitionScanner<E> {

    /** The pause after the storage engine was too busy to read. */
    static final long RETRY_NANOS = 1_000_000_000L;

    private final ShardContext shard;
    private final Function<@Nullable Key, TableScan<Page<E, Key>>> scanAfter;
    private final BooleanSupplier shouldContinue;
    private @Nullable Key position;

    /**
     * @param shouldContinue once it is false, the loop ends early
     */
    public PartitionScanner(
            ShardContext shard,
            Function<@Nullable Key, TableScan<Page<E, Key>>> scanAfter,
            BooleanSupplier shouldContinue) {
        this.shard = shard;
        this.scanAfter = scanAfter;
        this.shouldContinue = shouldContinue;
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
    public void run(BiConsumer<Page<E, Key>, LongConsumer> handler, Runnable onDone) {
        Runnable nextIteration = () -> run(handler, onDone);
        shard.engine()
                .scan(
                        scanAfter.apply(position),
                        page -> {
                            if (!shouldContinue.getAsBoolean()) {
                                onDone.run();
                            } else if (page == null) {
                                shard.environment().schedule(RETRY_NANOS, nextIteration);
                            } else {
                                handler.accept(
                                        page,
                                        pauseNanos -> {
                                            position = page.resumeAfter();
                                            shard.environment()
                                                    .schedule(
                                                            pauseNanos,
                                                            position == null
                                                                    ? onDone
                                                                    : nextIteration);
                                        });
                            }
                        });
    }
}
