package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;
import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.HttpCaller;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.StoreDriver;
import coterie.benchmarks.load.VariantSummary;
import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.ServerResponse;
import coterie.benchmarks.peers.Etcd;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Measures what one busy caller does to a quiet one, and how much the busy one still gets done. */
final class FloodExperiment {
    private static final int QUIET_PER_SECOND = 20;
    private static final int QUIET_KEYS = 50;
    private static final byte[] VALUE = "v".repeat(100).getBytes(UTF_8);
    private static final int BATCH_KEYS = 1_000;

    /** More than can run at once, because concurrent overwrites of a key are another workload. */
    private static final int BATCHES = 200;

    private static final int WRITE_SENDERS = 3_000;

    /**
     * @param fewSenders enough to keep the nodes busy without overloading them
     */
    private record Load(
            String name, int senders, int fewSenders, IntFunction<CompletionStage<?>> send) {}

    private final Testbed testbed;
    private final Duration duration;
    private final List<String> notes = new ArrayList<>();
    private final List<VariantSummary> rows = new ArrayList<>();

    FloodExperiment(Testbed testbed) {
        this.testbed = testbed;
        this.duration = testbed.size().start().dividedBy(5);
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes()) {
            List<Endpoint> nodes = cluster.allNodes().endpoints();
            try (HttpCaller busy = new HttpCaller("busy", "127.0.0.2", nodes);
                    HttpCaller quiet = new HttpCaller("quiet", "127.0.0.3", nodes)) {
                measure("Coterie", prepareLoads(busy), quiet);
            }
        }
        Etcd etcd = new Etcd();
        if (etcd.installCommandIfMissing() != null) {
            notes.add("etcd is not installed: " + etcd.installCommandIfMissing());
        } else {
            try (ProcessCluster cluster = new ProcessCluster()) {
                List<Endpoint> nodes = etcd.start(cluster).endpoints();
                try (StoreDriver busy = etcd.connect(nodes);
                        StoreDriver quiet = etcd.connect(nodes)) {
                    measure("etcd", List.of(writes(busy)), quiet);
                }
            }
        }
        return new ExperimentResult("floods", "A quiet caller beside a busy one", notes, rows);
    }

    private List<Load> prepareLoads(HttpCaller busy) throws IOException {
        List<byte[]> batches =
                IntStream.range(0, BATCHES).mapToObj(FloodExperiment::batch).toList();
        String elements =
                IntStream.range(0, 9_000)
                        .mapToObj(i -> format("\"element-%030d\"", i))
                        .collect(Collectors.joining(","));
        byte[] increment = "{\"increment\":{\"n\":1}}".getBytes(UTF_8);
        byte[] siblings = "siblings".getBytes(UTF_8);
        String map = "/v1/kv/maps/m";
        await(busy.post(0, map, ("{\"add\":{\"s\":[" + elements + "]}}").getBytes(UTF_8)));
        for (byte[] batch : batches) {
            await(busy.post(0, "/v1/batch", batch));
        }
        for (int i = 0; i < 10; i++) {
            await(busy.addSibling(siblings, PayloadGenerator.randomValue(1 << 20)));
        }
        return List.of(
                writes(busy),
                new Load(
                        "batches",
                        192,
                        6,
                        i -> busy.post(node(i), "/v1/batch", batches.get(i % BATCHES))),
                new Load("listings", 192, 6, i -> busy.get(node(i), "/v1/kv/batches?limit=10000")),
                new Load(
                        "a large map",
                        64,
                        6,
                        i ->
                                i % 16 == 0
                                        ? busy.post(node(i), map, increment)
                                        : busy.get(node(i), map)),
                new Load("large siblings", 64, 6, i -> busy.read(node(i), siblings)));
    }

    private static Load writes(StoreDriver busy) {
        return new Load(
                "writes",
                WRITE_SENDERS,
                WRITE_SENDERS / 10,
                i -> busy.write(node(i), ("w" + i % 100_000).getBytes(UTF_8), VALUE));
    }

    private static byte[] batch(int number) {
        String put =
                "{\"op\":\"put\",\"bucket\":\"batches\",\"key\":\"%d-%d\",\"text\":\"%s\",\"overwrite\":true}";
        return IntStream.range(0, BATCH_KEYS)
                .mapToObj(i -> format(put, number, i, new String(VALUE, UTF_8)))
                .collect(Collectors.joining(",", "{\"requests\":[", "]}"))
                .getBytes(UTF_8);
    }

    private static int node(int number) {
        return number % Testbed.NODES;
    }

    private static void await(CompletionStage<?> request) throws IOException {
        try {
            var _ = request.toCompletableFuture().join();
        } catch (CompletionException e) {
            throw new IOException("the data could not be loaded: " + e.getCause(), e);
        }
    }

    /** The idle cluster comes last, when its code has been compiled. */
    private void measure(String store, List<Load> loads, StoreDriver quiet)
            throws InterruptedException {
        for (Load load : loads) {
            testbed.progress().println(store + ": " + load.name());
            try (var _ = new Flood(load.senders(), load.send())) {
                Thread.sleep(testbed.size().jitWarmup());
                measureQuiet(store + ", beside " + load.name(), quiet);
            }
            // The rates rise while the nodes compile their code, so this order favours neither.
            double few = rateAlone(load, load.fewSenders());
            double overloaded = rateAlone(load, load.senders());
            few = (few + rateAlone(load, load.fewSenders())) / 2;
            notes.add(
                    format(
                            "%s, %s alone: %,.1f a second with %,d in flight, and %,.1f with %,d",
                            store,
                            load.name(),
                            overloaded,
                            load.senders(),
                            few,
                            load.fewSenders()));
        }
        measureQuiet(store + ", idle", quiet);
    }

    private double rateAlone(Load load, int senders) throws InterruptedException {
        try (Flood flood = new Flood(senders, load.send())) {
            // The queues must fill, and the nodes remember the quiet caller for a moment.
            Thread.sleep(duration.dividedBy(4));
            return flood.measureRate(senders == load.senders() ? duration : duration.dividedBy(2));
        }
    }

    private void measureQuiet(String name, StoreDriver quiet) throws InterruptedException {
        OperationStats stats = new OperationStats(false);
        List<CompletableFuture<?>> requests = new ArrayList<>();
        long startNanos = System.nanoTime();
        for (int i = 0; i < duration.toMillis() * QUIET_PER_SECOND / 1_000; i++) {
            long dueNanos = startNanos + i * 1_000_000_000L / QUIET_PER_SECOND;
            TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
            int key = i / 2 % QUIET_KEYS;
            byte[] keyBytes = ("q" + key).getBytes(UTF_8);
            boolean isRead = i % 2 == 0;
            ClientOperation operation =
                    isRead ? ClientOperation.read(key) : ClientOperation.write(key, null);
            CompletionStage<?> request =
                    isRead
                            ? quiet.read(node(i / 2), keyBytes)
                            : quiet.write(node(i / 2), keyBytes, VALUE);
            requests.add(
                    request.handle((_, failure) ->
                                    record(stats, operation, failure == null, dueNanos))
                            .toCompletableFuture());
        }
        requests.forEach(CompletableFuture::join);
        VariantSummary row = new VariantSummary(name, QUIET_PER_SECOND);
        row.add(new RunResult(name, 1, duration.toNanos() / 1e9, stats, Double.NaN, Double.NaN));
        rows.add(row);
    }

    private synchronized ServerResponse record(
            OperationStats stats, ClientOperation operation, boolean hasSucceeded, long dueNanos) {
        ServerResponse response = new ServerResponse(hasSucceeded ? 200 : 503, 0, null, null);
        stats.recordResponse(operation, response, System.nanoTime() - dueNanos);
        return response;
    }
}
