package coterie.http.edge;

import static java.util.stream.Collectors.counting;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import coterie.ring.await.Await;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which requests start in which iteration of an event loop, and which are shed. */
class LoadShedderTest {

    private static final long TIMEOUT = 1_000;

    private final Queue<Runnable> endOfIteration = new ArrayDeque<>();
    private final Queue<Runnable> nextIteration = new ArrayDeque<>();
    private final List<Integer> started = new ArrayList<>();
    private final List<Long> remainingTimeouts = new ArrayList<>();
    private final List<Integer> shed = new ArrayList<>();
    private long now = 5_000;
    private final LoadShedder shedder =
            new LoadShedder(endOfIteration::add, nextIteration::add, () -> now);

    private void admit(int request) {
        admitGroup(request, 1);
    }

    private void admitGroup(int request, int count) {
        shedder.admit(
                count,
                TIMEOUT,
                timeLeft -> {
                    started.add(request);
                    remainingTimeouts.add(timeLeft);
                },
                () -> shed.add(request));
    }

    private void admit(int from, int to) {
        IntStream.range(from, to).forEach(this::admit);
    }

    /** Runs the tasks scheduled for this iteration, and then its end-of-iteration tasks. */
    private void runIteration() {
        List<Runnable> next = new ArrayList<>(nextIteration);
        nextIteration.clear();
        next.forEach(Runnable::run);
        while (!endOfIteration.isEmpty()) {
            endOfIteration.remove().run();
        }
    }

    private static List<Integer> range(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    @Test
    void requestsWithinLimitStartImmediatelyWithFullTimeout() {
        admit(0, LoadShedder.MAX_STARTS_PER_ITERATION);
        assertThat(started).isEqualTo(range(0, LoadShedder.MAX_STARTS_PER_ITERATION));
        assertThat(remainingTimeouts).containsOnly(TIMEOUT);
        assertThat(endOfIteration).hasSize(1);
        runIteration();
        assertThat(nextIteration).isEmpty();
        admit(-1);
        assertThat(started).endsWith(-1);
    }

    @Test
    void excessRequestsStartLaterInOrderWithRemainingTimeout() {
        admit(0, 2 * LoadShedder.MAX_STARTS_PER_ITERATION + 1);
        now += TIMEOUT / 10;
        runIteration();
        assertThat(started).hasSize(LoadShedder.MAX_STARTS_PER_ITERATION);
        runIteration();
        assertThat(started).isEqualTo(range(0, 2 * LoadShedder.MAX_STARTS_PER_ITERATION));
        assertThat(
                        remainingTimeouts.subList(
                                LoadShedder.MAX_STARTS_PER_ITERATION,
                                2 * LoadShedder.MAX_STARTS_PER_ITERATION))
                .containsOnly(TIMEOUT - TIMEOUT / 10);
        runIteration();
        assertThat(started).isEqualTo(range(0, 2 * LoadShedder.MAX_STARTS_PER_ITERATION + 1));
        assertThat(nextIteration).isEmpty();
        assertThat(shed).isEmpty();
    }

    @Test
    void wokenWatchesAreNotShedAndDoNotDisplaceOtherRequests() {
        int watchers = 10_000;
        range(0, watchers).forEach(watch -> admitWatch(watchers, watch));
        admit(-1);
        runIteration();
        runIteration();
        assertThat(started).contains(-1).hasSize(2 * LoadShedder.MAX_STARTS_PER_ITERATION);

        while (!nextIteration.isEmpty()) {
            runIteration();
        }

        assertThat(started).hasSize(watchers + 1);
        assertThat(shed).isEmpty();
    }

    @Test
    void requestsDoNotStarveWatches() {
        admit(0, 1_000);
        admitWatch(1, -1);
        runIteration();
        runIteration();
        assertThat(started).contains(-1);
    }

    @Test
    void groupCountsAsItsRequests() {
        range(0, 5).forEach(group -> admitGroup(group, LoadShedder.MAX_STARTS_PER_ITERATION / 2));
        assertThat(started).isEqualTo(range(0, 2));
        runIteration();
        runIteration();
        assertThat(started).isEqualTo(range(0, 4));
    }

    @Test
    void watchesGetAsManyStartsAsGroupsDo() {
        int size = LoadShedder.MAX_STARTS_PER_ITERATION;
        range(-9, 0).forEach(group -> admitGroup(group, size));
        range(0, 1_000).forEach(watch -> admitWatch(1_000, watch));
        runIteration();
        started.clear();

        range(0, 6).forEach(_ -> runIteration());

        assertThat(started).filteredOn(group -> group < 0).hasSize(3);
        assertThat(started).filteredOn(watch -> watch >= 0).hasSize(3 * size);
    }

    @Test
    void queueOfWatchesIsLimitedEvenIfTheirClientsDisconnect() {
        int room = LoadShedder.MAX_STARTS_PER_ITERATION + LoadShedder.MAX_WAITING + 1;
        range(0, room + 1).forEach(watch -> admitWatch(1, watch));
        assertThat(shed).containsExactly(room);
    }

    private void admitWatch(int watchers, int watch) {
        shedder.admitWatch(watchers, TIMEOUT, _ -> started.add(watch), () -> shed.add(watch));
    }

    @Test
    void newRequestDoesNotOvertakeQueuedRequests() {
        admit(0, LoadShedder.MAX_STARTS_PER_ITERATION + 1);
        runIteration();
        admit(-1);
        assertThat(started).hasSize(LoadShedder.MAX_STARTS_PER_ITERATION);
        runIteration();
        assertThat(started).endsWith(LoadShedder.MAX_STARTS_PER_ITERATION, -1);
    }

    @Test
    void overdueRequestIsShedWithoutUsingTheStartLimit() {
        admit(0, 2 * LoadShedder.MAX_STARTS_PER_ITERATION);
        now += TIMEOUT / LoadShedder.MAX_WAIT_DIVISOR + 1;
        runIteration();
        admit(1_000, 1_010);
        runIteration();
        assertThat(shed)
                .isEqualTo(
                        range(
                                LoadShedder.MAX_STARTS_PER_ITERATION,
                                2 * LoadShedder.MAX_STARTS_PER_ITERATION));
        assertThat(started).hasSize(LoadShedder.MAX_STARTS_PER_ITERATION + 10).endsWith(1_009);
    }

    @Test
    void requestIsShedWhenQueueIsFull() {
        admit(0, LoadShedder.MAX_STARTS_PER_ITERATION + LoadShedder.MAX_WAITING);
        assertThat(shed).isEmpty();
        admit(-1);
        assertThat(shed).containsExactly(-1);
        for (int iterations = 0;
                iterations <= LoadShedder.MAX_WAITING / LoadShedder.MAX_STARTS_PER_ITERATION;
                iterations++) {
            runIteration();
        }
        assertThat(started)
                .isEqualTo(
                        range(0, LoadShedder.MAX_STARTS_PER_ITERATION + LoadShedder.MAX_WAITING));
    }

    @Test
    void throwingRequestDoesNotBlockTheQueue() {
        admit(0, LoadShedder.MAX_STARTS_PER_ITERATION);
        shedder.admit(
                1,
                TIMEOUT,
                _ -> {
                    throw new IllegalStateException("injected failure");
                },
                () -> shed.add(-1));
        admit(-2);
        runIteration();
        assertThatIllegalStateException().isThrownBy(this::runIteration);
        runIteration();
        assertThat(started).endsWith(-2);
        assertThat(shed).isEmpty();
    }

    /** Netty must poll for input between two batches of started requests. */
    @Test
    void limitPerIterationHoldsOnNettyEventLoop() throws Exception {
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try {
            EventLoop loop = group.next();
            int requests = 3 * LoadShedder.MAX_STARTS_PER_ITERATION;
            int[] iterations = new int[1];
            List<Integer> startIterations = new CopyOnWriteArrayList<>();
            CountDownLatch allStarted = new CountDownLatch(requests);
            loop.execute(() -> {
                countIterations(loop, iterations, allStarted);
                LoadShedder nettyShedder = LoadShedder.of(loop, System::nanoTime);
                for (int i = 0; i < requests; i++) {
                    nettyShedder.admit(
                            1,
                            TimeUnit.MINUTES.toNanos(10),
                            _ -> {
                                startIterations.add(iterations[0]);
                                allStarted.countDown();
                            },
                            () -> {});
                }
            });
            Await.latch(allStarted);
            Map<Integer, Long> startsByIteration =
                    startIterations.stream()
                            .collect(Collectors.groupingBy(iteration -> iteration, counting()));
            assertThat(startsByIteration.values())
                    .allMatch(started -> started == LoadShedder.MAX_STARTS_PER_ITERATION);
        } finally {
            group.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
        }
    }

    /** Counts with a timer that is due immediately, and therefore fires once in each iteration. */
    private static void countIterations(
            EventLoop loop, int[] iterations, CountDownLatch allStarted) {
        var _ =
                loop.schedule(
                        () -> {
                            iterations[0]++;
                            if (allStarted.getCount() > 0) {
                                countIterations(loop, iterations, allStarted);
                            }
                        },
                        1,
                        TimeUnit.NANOSECONDS);
    }

    @Test
    void startingRequestMayAdmitAnotherRequest() {
        shedder.admit(1, TIMEOUT, _ -> admit(2), () -> shed.add(1));
        assertThat(started).containsExactly(2);
    }
}
