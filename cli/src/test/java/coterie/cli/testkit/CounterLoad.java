package coterie.cli.testkit;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.client.BlockingMapBucket;
import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.ring.await.Await;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Clients that increment map counters. Every second increment has a request id, is repeated until
 * it succeeds, and must count exactly once. The others are sent once.
 */
public final class CounterLoad implements AutoCloseable {

    /** A key can hold 10,000 recent request ids, but becomes slow long before that. */
    private static final int IDS_PER_KEY = 50;

    private final AtomicInteger started = new AtomicInteger();
    private final AtomicInteger attempted = new AtomicInteger();
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final Coterie client;
    private final BlockingMapBucket maps;
    private final ExecutorService threads;
    private final List<Future<?>> clients;
    private volatile boolean isRunning = true;

    public CounterLoad(int clientCount, LoadGate gate, String... urls) {
        client = Coterie.builder(urls).directRouting(false).build();
        maps = client.with("Coterie-Timeout-Ms", "1000").maps("counters").blocking();
        await(
                "maps are available",
                () -> succeeds(() -> maps.update("first", map -> map.increment("n", 1).once())));
        threads = Executors.newFixedThreadPool(clientCount);
        clients =
                IntStream.range(0, clientCount)
                        .<Future<?>>mapToObj(_ -> threads.submit(() -> send(gate)))
                        .toList();
    }

    /** Waits until this many further increments without a request id are acknowledged. */
    public void awaitAcknowledged(int count) {
        awaitIncrease(acknowledged, count);
    }

    /** Waits until this many further increments have begun. */
    public void awaitStarted(int count) {
        awaitIncrease(started, count);
    }

    private static void awaitIncrease(AtomicInteger counter, int increase) {
        int target = counter.get() + increase;
        while (counter.get() < target) {
            int before = counter.get();
            await("increments continue", () -> counter.get() > before);
        }
    }

    private void send(LoadGate gate) {
        while (isRunning) {
            gate.awaitOpen();
            int next = started.getAndIncrement();
            int number = next / 2;
            if (next % 2 == 0) {
                attempted.incrementAndGet();
                acknowledged.addAndGet(
                        succeeds(() -> maps.update("plain", map -> map.increment("n", 1))) ? 1 : 0);
            } else {
                await(
                        "an increment succeeds",
                        () ->
                                succeeds(() ->
                                        maps.update(
                                                "once" + number / IDS_PER_KEY,
                                                map -> map.increment("n", 1).once("id" + number))));
            }
        }
    }

    private static boolean succeeds(Runnable request) {
        try {
            request.run();
            return true;
        } catch (CoterieException _) {
            return false;
        }
    }

    /** Waits for the increments in progress. */
    public void stop() {
        isRunning = false;
        clients.forEach(Await::result);
    }

    public void stopAndVerifyCounts() {
        stop();
        BlockingMapBucket allReplicas =
                client.with("Coterie-R", "all")
                        .with("Coterie-Quorum", "strict")
                        .maps("counters")
                        .blocking();
        await("all replicas respond", () -> succeeds(() -> allReplicas.get("plain")));
        assertThat(allReplicas.get("plain").counter("n"))
                .isBetween((long) acknowledged.get(), (long) attempted.get());
        assertThat(acknowledged.get()).isGreaterThan(attempted.get() / 4);
        int ids = started.get() / 2;
        for (int key = 0; key * IDS_PER_KEY < ids; key++) {
            assertThat(allReplicas.get("once" + key).counter("n"))
                    .as("key %s", key)
                    .isEqualTo(Math.min(IDS_PER_KEY, ids - key * IDS_PER_KEY));
        }
    }

    @Override
    public void close() {
        isRunning = false;
        threads.shutdownNow();
        client.close();
    }
}
