package coterie.benchmarks.endtoend;

import coterie.client.Batch;
import coterie.client.BlockingBucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Versioned;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The Java program of {@link ClientsExperiment}. */
final class JavaClientLoad {

    private static final int CALLERS = 64;
    private static final ObjectMapper JSON = new ObjectMapper();

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Coterie coterie;
    private final BlockingBucket<JsonNode> bucket;
    private final URI uri;
    private final JsonNode value;
    private Versioned<JsonNode> previous;

    private JavaClientLoad(Coterie coterie, String url, JsonNode value) {
        this.coterie = coterie;
        this.bucket = coterie.bucket("java", Codec.json(JsonNode.class), (a, _) -> a).blocking();
        this.uri = URI.create(url + "/v1/kv/java/bare");
        this.value = value;
        this.previous = bucket.overwrite("key", value);
    }

    public static void main(String[] arguments) throws Exception {
        try (Coterie coterie = Coterie.of(arguments[0])) {
            JavaClientLoad load =
                    new JavaClientLoad(coterie, arguments[0], JSON.readTree(arguments[3]));
            int count = Integer.parseInt(arguments[2]);
            for (int round = 0; round < Integer.parseInt(arguments[1]); round++) {
                load.measureRound(count);
            }
        }
    }

    private void measureRound(int count) throws Exception {
        measure("bare put", count, 1, this::barePut);
        measure("put", count, 1, () -> previous = bucket.put(previous, value));
        measure("bare get", count, 1, () -> JSON.readTree(send(HttpRequest.newBuilder(uri))));
        measure("get", count, 1, () -> bucket.get("key").value());
        measure("each get of a batch", count / 10, 100, this::batch);
        measure(
                "each get of 64 callers",
                1,
                CALLERS * (count / 8),
                () -> getConcurrently(count / 8));
    }

    private Object getConcurrently(int callsEach) {
        List<CompletableFuture<?>> callers = new ArrayList<>();
        for (int i = 0; i < CALLERS; i++) {
            CompletableFuture<?> calls = bucket.async().get("key");
            for (int call = 1; call < callsEach; call++) {
                calls = calls.thenCompose(_ -> bucket.async().get("key"));
            }
            callers.add(calls);
        }
        return callers.stream().map(CompletableFuture::join).toList();
    }

    private byte[] barePut() throws IOException, InterruptedException {
        return send(
                HttpRequest.newBuilder(uri)
                        .header("Coterie-Overwrite", "true")
                        .PUT(
                                HttpRequest.BodyPublishers.ofByteArray(
                                        JSON.writeValueAsBytes(value))));
    }

    private byte[] send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray()).body();
    }

    private Object batch() {
        Batch batch = coterie.batch();
        for (int i = 0; i < 100; i++) {
            batch.get(bucket.async(), "key");
        }
        return batch.flush().join().stream()
                .map(result -> result.get(bucket.async()).value())
                .toList();
    }

    private static void measure(String name, int calls, int keysPerCall, Callable<?> call)
            throws Exception {

        Duration before = cpuTime();
        for (int i = 0; i < calls; i++) {
            var _ = call.call();
        }
        System.out.println(
                name + "," + cpuTime().minus(before).toNanos() / 1e3 / calls / keysPerCall);
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }
}
