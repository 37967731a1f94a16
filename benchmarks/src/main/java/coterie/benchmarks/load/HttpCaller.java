package coterie.benchmarks.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.benchmarks.load.workload.ServerResponse;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One caller of the HTTP API, with its own address and thread. It opens a connection for each
 * concurrent request, and repeats none. As a driver, it uses the bucket that has its name.
 */
public final class HttpCaller implements StoreDriver {
    private static final int MAX_CONNECTIONS_PER_NODE = 4_096;
    private static final long TIMEOUT_MILLIS = 10_000;

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final String name;
    private final List<Endpoint> nodes;
    private final HttpClient client;

    public HttpCaller(String name, String localAddress, List<Endpoint> nodes) {
        this.name = name;
        this.nodes = nodes;
        this.client =
                vertx.createHttpClient(
                        new HttpClientOptions().setLocalAddress(localAddress),
                        new PoolOptions().setHttp1MaxSize(MAX_CONNECTIONS_PER_NODE));
    }

    @Override
    public CompletionStage<Integer> read(int node, byte[] key) {
        return get(node, pathOf(key));
    }

    @Override
    public CompletionStage<?> write(int node, byte[] key, byte[] value) {
        return send(
                request(node, HttpMethod.PUT, pathOf(key)).putHeader("Coterie-Overwrite", "true"),
                value);
    }

    /** Adds a sibling to the key. */
    public CompletionStage<?> addSibling(byte[] key, byte[] value) {
        return send(request(0, HttpMethod.PUT, pathOf(key)), value);
    }

    /** Returns the length of the response, or {@link #ABSENT}. */
    public CompletionStage<Integer> get(int node, String path) {
        return send(request(node, HttpMethod.GET, path), new byte[0]);
    }

    public CompletionStage<?> post(int node, String path, byte[] json) {
        return send(
                request(node, HttpMethod.POST, path).putHeader("Content-Type", "application/json"),
                json);
    }

    private String pathOf(byte[] key) {
        return "/v1/kv/" + name + "/" + new String(key, UTF_8);
    }

    private RequestOptions request(int node, HttpMethod method, String path) {
        return new RequestOptions()
                .setHost(nodes.get(node).host())
                .setPort(nodes.get(node).port())
                .setMethod(method)
                .setURI(path)
                .setIdleTimeout(TIMEOUT_MILLIS);
    }

    private CompletionStage<Integer> send(RequestOptions options, byte[] body) {
        return client.request(options)
                .compose(request -> request.send(Buffer.buffer(body)).compose(HttpCaller::lengthOf))
                .toCompletionStage();
    }

    /** Keeps no body, because a flood's responses can be large. */
    private static Future<Integer> lengthOf(HttpClientResponse response) {
        AtomicInteger length = new AtomicInteger();
        ServerResponse status = new ServerResponse(response.statusCode(), 0, null, null);
        return response.handler(part -> length.addAndGet(part.length()))
                .end()
                .compose(_ ->
                        status.isSuccess() || status.isNotFound()
                                ? Future.succeededFuture(status.isSuccess() ? length.get() : ABSENT)
                                : Future.failedFuture(
                                        new IOException("status " + status.status())));
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
