package coterie.cli.endtoend.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Makes the calls of one client, several at a time. A call's name is {@code receiver.method}, and
 * words that select its arguments, as in {@code maps.update remove seen once}.
 */
interface LawDriver extends AutoCloseable {

    /**
     * A call to make.
     *
     * @param bucket unique to the case, so it is also the id of {@code once}
     * @param version what a call with the word {@code seen} has read
     * @param place where the option goes: {@code headers} on the view that makes the {@code
     *     bucket}, on the {@code client} that gets the bucket, or on the {@code call}; or the
     *     {@code option} by name, as the client's own {@code argument}
     * @param shares whether the client must multiplex each request that it could share with other
     *     calls, although this call is its only one
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Order(
            String url,
            String bucket,
            String call,
            @Nullable String version,
            String place,
            String option,
            Map<String, String> headers,
            boolean shares) {}

    /**
     * How a call has ended.
     *
     * @param error the problem's code, or the class and message of another error
     * @param version the version or context that the call has returned
     */
    record Result(
            @Nullable String value, @Nullable String error, @Nullable String version, int flushes) {

        @Override
        public String toString() {
            return error == null ? "returns " + value : "fails with " + error;
        }
    }

    String language();

    List<String> calls();

    /** The public methods that no call has used so far, and that are not known to send nothing. */
    List<String> unusedMethods();

    Result run(Order order);

    @Override
    void close();

    /** Exchanges lines of JSON with {@code laws.py} or {@code laws.ts}. */
    final class External implements LawDriver {

        private final String language;
        private final Process process;
        private final Map<String, CompletableFuture<JsonNode>> pending = new ConcurrentHashMap<>();

        External(String language, ProcessBuilder command) throws IOException {
            this.language = language;
            process = command.redirectErrorStream(true).start();
            Thread.ofPlatform().daemon().start(this::readResults);
        }

        private void readResults() {
            for (String line : (Iterable<String>) process.inputReader(UTF_8).lines()::iterator) {
                if (line.startsWith("[")) {
                    JsonNode pair = PlainHttp.parse(line);
                    pending.remove(pair.get(0).asString()).complete(pair.get(1));
                } else {
                    System.err.println(language + ": " + line);
                }
            }
            Exception exit = new IllegalStateException("the driver of " + language + " has exited");
            pending.values().forEach(result -> result.completeExceptionally(exit));
        }

        private <T> T request(String id, Object order, Class<T> type) {
            CompletableFuture<JsonNode> result = new CompletableFuture<>();
            pending.put(id, result);
            try {
                String line = PlainHttp.JSON.writeValueAsString(order) + "\n";
                process.outputWriter(UTF_8).append(line).flush();
                return PlainHttp.JSON.treeToValue(Await.result(result), type);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public String language() {
            return language;
        }

        @Override
        public List<String> calls() {
            return List.of(request("calls", "calls", String[].class));
        }

        @Override
        public List<String> unusedMethods() {
            return List.of(request("unused", "unused", String[].class));
        }

        @Override
        public Result run(Order order) {
            return request(order.bucket(), order, Result.class);
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }
}
