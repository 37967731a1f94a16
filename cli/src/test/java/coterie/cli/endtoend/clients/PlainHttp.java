package coterie.cli.endtoend.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.ring.await.Await;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/** Sends each request exactly once, with none of the clients' rules. */
final class PlainHttp implements AutoCloseable {

    static final ObjectMapper JSON = JsonMapper.builderWithJackson2Defaults().build();

    private static final int MAX_CONNECTIONS = 128;
    private static final Pattern FAILED_ENTRY = Pattern.compile("\"status\":(?!404)[45]");

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final HttpClient client =
            vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(MAX_CONNECTIONS));

    /**
     * @param envelope the {@link Multiplexed} request of which this is the entry, or null
     */
    record Message(
            String method,
            String target,
            MultiMap headers,
            Buffer body,
            @Nullable Message envelope) {

        Message(String method, String target, MultiMap headers, Buffer body) {
            this(method, target, headers, body, null);
        }

        static Message of(String method, String target) {
            return of(method, target, "");
        }

        static Message of(String method, String target, String json) {
            MultiMap headers = MultiMap.caseInsensitiveMultiMap();
            if (!json.isEmpty()) {
                headers.set("Content-Type", "application/json");
            }
            return new Message(method, target, headers, Buffer.buffer(json));
        }

        Message with(String name, String value) {
            return with(Map.of(name, value));
        }

        Message with(Map<String, String> others) {
            MultiMap all = MultiMap.caseInsensitiveMultiMap().addAll(headers);
            others.forEach(all::set);
            return new Message(method, target, all, body);
        }

        boolean isWrite() {
            return switch (target) {
                case "/v1/snapshot" -> false;
                case "/v1/batch" -> body.toString().matches("(?s).*\"op\": ?\"(?!get).*");
                default -> !method.equals("GET") && !method.equals("HEAD");
            };
        }

        @Override
        public String toString() {
            return method + " " + target;
        }
    }

    /**
     * @param envelope the {@link Multiplexed} response of which this is the entry, or null
     */
    record Reply(int status, MultiMap headers, Buffer body, @Nullable Reply envelope) {

        Reply(int status, MultiMap headers, Buffer body) {
            this(status, headers, body, null);
        }

        /** Siblings count as a success, and a batch's failed entry as a failure. */
        boolean isSuccess() {
            return status <= 300 && !FAILED_ENTRY.matcher(body.toString(UTF_8)).find();
        }

        Reply requireSuccess() {
            if (!isSuccess()) {
                throw new AssertionError("the response is " + this);
            }
            return this;
        }

        JsonNode json() {
            return parse(body.toString(UTF_8));
        }

        @Override
        public String toString() {
            return status + " " + body.toString(UTF_8).strip();
        }
    }

    static JsonNode parse(String json) {
        return JSON.readTree(json);
    }

    Vertx vertx() {
        return vertx;
    }

    Reply send(String url, Message message) {
        RequestOptions options =
                new RequestOptions()
                        .setMethod(HttpMethod.valueOf(message.method()))
                        .setAbsoluteURI(url + message.target())
                        .setHeaders(message.headers());
        return Await.result(
                client.request(options)
                        .compose(request -> request.send(message.body()).compose(PlainHttp::read))
                        .toCompletionStage()
                        .toCompletableFuture());
    }

    private static Future<Reply> read(HttpClientResponse response) {
        return response.body()
                .map(body -> new Reply(response.statusCode(), response.headers(), body));
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
