package coterie.cluster.shard;

import coterie.cluster.environment.JobQueue;
import coterie.storage.scan.Page;
import coterie.storage.scan.TableScan;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs background scans, whose pages may wait for commits or round trips. The scans take turns, one
 * page at a time, and the work of several pages is in flight. Each page waits until the background
 * budget has paid for the one before.
 */
public final class PageWindow {

    /**
     * The pages in flight in a cluster of one region. Its round trips are short, so more pages
     * would only make clients wait for the CPU.
     */
    static final int PAGES_IN_ONE_REGION = 2;

    static final int PAGES_WITH_REGIONS = 16;

    /** The pause after the storage engine was too busy to read. */
    private static final long RETRY_NANOS = 1_000_000_000L;

    private final ShardContext shard;
    private final JobQueue<Consumer<Runnable>, Boolean> inFlight;
    private final JobQueue<Consumer<Runnable>, Boolean> beingRead;
    private final Consumer<Runnable> pacer;

    PageWindow(ShardContext shard, IntSupplier maxPages) {
        this(shard, maxPages, read -> shard.environment().schedule(shard.budget().spend(0), read));
    }

    private PageWindow(ShardContext shard, IntSupplier maxPages, Consumer<Runnable> pacer) {
        this.shard = shard;
        this.pacer = pacer;
        this.inFlight = newQueue(shard, maxPages);
        this.beingRead = newQueue(shard, () -> 1);
    }

    /** A window for work that asks other replicas. */
    public static PageWindow forRoundTrips(ShardContext shard) {
        return new PageWindow(
                shard,
                () ->
                        shard.rings().topology().hasSeveralRegions()
                                ? PAGES_WITH_REGIONS
                                : PAGES_IN_ONE_REGION);
    }

    private static JobQueue<Consumer<Runnable>, Boolean> newQueue(
            ShardContext shard, IntSupplier maxRunning) {
        return new JobQueue<>(
                shard.environment(),
                maxRunning,
                (job, onDone) -> job.accept(() -> onDone.accept(true)),
                (_, _) -> {});
    }

    /**
     * Starts a scan.
     *
     * @param shouldContinue once it is false, the scan ends early
     * @param handler charges the budget for a page and starts its work, which runs the second
     *     argument when it ends
     * @param onRead runs once the handler has received the last page, whose work may be unfinished
     */
    public <E, P> void scan(
            Function<@Nullable P, TableScan<Page<E, P>>> scanAfter,
            BooleanSupplier shouldContinue,
            BiConsumer<Page<E, P>, Runnable> handler,
            Runnable onRead) {
        new RunningScan<>(scanAfter, shouldContinue, handler, onRead).awaitTurn();
    }

    /**
     * Runs a scan in a window of its own, one page at a time, with the pauses that the handler
     * chooses.
     *
     * @param handler processes a page, then passes the pause to its second argument. If it does
     *     not, the scan stops
     * @param onDone runs after the last page's pause
     */
    public static <E, P> void scanAlone(
            ShardContext shard,
            Function<@Nullable P, TableScan<Page<E, P>>> scanAfter,
            BooleanSupplier shouldContinue,
            BiConsumer<Page<E, P>, LongConsumer> handler,
            Runnable onDone) {
        PageWindow window = new PageWindow(shard, () -> 1, Runnable::run);
        window.scan(
                scanAfter,
                shouldContinue,
                (page, onEnded) ->
                        handler.accept(
                                page,
                                pauseNanos -> shard.environment().schedule(pauseNanos, onEnded)),
                // This job gets its turn when the last page has ended.
                () -> window.inFlight.add(_ -> onDone.run()));
    }

    private final class RunningScan<E, P> {

        private final Function<@Nullable P, TableScan<Page<E, P>>> scanAfter;
        private final BooleanSupplier shouldContinue;
        private final BiConsumer<Page<E, P>, Runnable> handler;
        private final Runnable onRead;
        private @Nullable P position;

        RunningScan(
                Function<@Nullable P, TableScan<Page<E, P>>> scanAfter,
                BooleanSupplier shouldContinue,
                BiConsumer<Page<E, P>, Runnable> handler,
                Runnable onRead) {
            this.scanAfter = scanAfter;
            this.shouldContinue = shouldContinue;
            this.handler = handler;
            this.onRead = onRead;
        }

        void awaitTurn() {
            inFlight.add(onDone -> beingRead.add(onStarted -> read(onStarted, onDone)));
        }

        private void read(Runnable onStarted, Runnable onDone) {
            Consumer<@Nullable Page<E, P>> listener =
                    page -> {
                        onPage(page, onDone);
                        onStarted.run();
                    };
            pacer.accept(() -> shard.engine().scan(scanAfter.apply(position), listener));
        }

        private void onPage(@Nullable Page<E, P> page, Runnable onDone) {
            if (!shouldContinue.getAsBoolean()) {
                onDone.run();
                onRead.run();
            } else if (page == null) {
                onDone.run();
                shard.environment().schedule(RETRY_NANOS, this::awaitTurn);
            } else {
                handler.accept(page, onDone);
                position = page.resumeAfter();
                if (position == null) {
                    onRead.run();
                } else {
                    awaitTurn();
                }
            }
        }
    }
}
