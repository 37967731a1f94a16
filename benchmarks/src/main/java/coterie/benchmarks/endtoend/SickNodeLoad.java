package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.Balancer;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.ConsistencySettings;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.ServerResponse;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.CoterieException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import java.util.random.RandomGenerator;

/**
 * The requests during one event, whose length is not known in advance. Each starts at a fixed time
 * in its own thread, so the rate and the timeout bound those in flight. Read the statistics after
 * {@link #close}.
 */
final class SickNodeLoad implements AutoCloseable {
    static final String BUCKET = "balanced";

    private static final int KEYS = 3_000;
    private static final List<ConsistencySettings> SETTINGS =
            List.of(
                    ConsistencySettings.DEFAULTS.with(ConsistencySettings.Setting.quorum, "sloppy"),
                    ConsistencySettings.DEFAULTS.with(ConsistencySettings.Setting.quorum, "strict"),
                    ConsistencySettings.DEFAULTS.withStrong(true));

    final OperationStats throughHealthyNodes = new OperationStats(false);
    final OperationStats throughAllNodes = new OperationStats(false);
    final OperationStats throughClient = new OperationStats(false);

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ExecutorService requests = Executors.newVirtualThreadPerTaskExecutor();

    /** Used only by the timer's thread. */
    private final RandomGenerator random;

    SickNodeLoad(RandomGenerator random) {
        this.random = random;
    }

    void sendThrough(Balancer balancer, int sickNode, int perSecond) {
        repeat(
                perSecond,
                (operation, dueNanos) -> {
                    List<Integer> nodes = balancer.chooseNodes(random);
                    ConsistencySettings settings = SETTINGS.get(random.nextInt(SETTINGS.size()));
                    requests.execute(() -> {
                        ServerResponse response = balancer.send(nodes, settings, operation);
                        record(throughAllNodes, operation, response, dueNanos);
                        if (nodes.getFirst() != sickNode) {
                            record(throughHealthyNodes, operation, response, dueNanos);
                        }
                    });
                });
    }

    void sendThrough(Coterie client, int perSecond) {
        Bucket<byte[]> bucket = client.bucket("client", Codec.BYTES, (first, _) -> first);
        byte[] value = PayloadGenerator.randomValue(Testbed.VALUE_BYTES);
        repeat(
                perSecond,
                (operation, dueNanos) ->
                        requests.execute(() ->
                                record(
                                        throughClient,
                                        operation,
                                        call(bucket, operation, value),
                                        dueNanos)));
    }

    private static ServerResponse call(
            Bucket<byte[]> bucket, ClientOperation operation, byte[] value) {
        String key = "key" + operation.key();
        try {
            var result =
                    operation.kind() == ClientOperation.Kind.READ
                            ? bucket.get(key)
                            : bucket.update(key, _ -> value);
            var _ = result.orTimeout(Balancer.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
            return new ServerResponse(200, 0, null, null);
        } catch (RuntimeException e) {
            return new ServerResponse(
                    502,
                    0,
                    null,
                    e.getCause() instanceof CoterieException cause ? cause.code() : e.getMessage());
        }
    }

    private void repeat(int perSecond, ObjLongConsumer<ClientOperation> start) {
        long periodNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
        AtomicLong dueNanos = new AtomicLong(System.nanoTime());
        var _ =
                timer.scheduleAtFixedRate(
                        () -> start.accept(nextOperation(), dueNanos.getAndAdd(periodNanos)),
                        0,
                        periodNanos,
                        TimeUnit.NANOSECONDS);
    }

    private ClientOperation nextOperation() {
        int key = random.nextInt(KEYS);
        return random.nextBoolean() ? ClientOperation.read(key) : ClientOperation.write(key, null);
    }

    private synchronized void record(
            OperationStats stats,
            ClientOperation operation,
            ServerResponse response,
            long dueNanos) {
        stats.recordResponse(operation, response, System.nanoTime() - dueNanos);
    }

    /** Stops sending, and waits for the requests in flight. */
    @Override
    public void close() {
        timer.close();
        requests.close();
    }
}
