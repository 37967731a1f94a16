package coterie.cli.endtoend.clients;

import coterie.cli.endtoend.clients.PlainHttp.Message;
import coterie.cli.endtoend.clients.PlainHttp.Reply;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A proxy with a path prefix for each case of a test, so that concurrent cases have faults of their
 * own.
 */
final class Relay {

    /** Decides what happens to a request. It may block. */
    interface Rule {
        /** Returns the response, or nothing to close the connection instead. */
        Optional<Reply> apply(Message request);
    }

    private final Map<String, Rule> rules = new ConcurrentHashMap<>();
    private final HttpServer server;

    /** Runs until {@code http} is closed. */
    Relay(PlainHttp http) {
        server =
                http.vertx()
                        .createHttpServer(new HttpServerOptions().setHttp2ClearTextEnabled(false))
                        .requestHandler(this::receive)
                        .listen(0, "127.0.0.1")
                        .await();
    }

    /** Returns the URL whose requests the rule gets. */
    String add(String name, Rule rule) {
        rules.put(name, rule);
        return "http://127.0.0.1:" + server.actualPort() + "/" + name;
    }

    private void receive(HttpServerRequest request) {
        request.body().onSuccess(body -> Thread.startVirtualThread(() -> relay(request, body)));
    }

    private void relay(HttpServerRequest request, Buffer body) {
        String[] parts = request.uri().split("/", 3);
        MultiMap headers = MultiMap.caseInsensitiveMultiMap().addAll(request.headers());
        headers.remove("Host").remove("Connection").remove("Transfer-Encoding");
        Message message = new Message(request.method().name(), "/" + parts[2], headers, body);
        Optional<Reply> reply = Optional.empty();
        try {
            reply = rules.get(parts[1]).apply(Multiplexed.unwrap(message));
        } finally {
            reply.map(response -> Objects.requireNonNullElse(response.envelope(), response))
                    .ifPresentOrElse(
                            response -> respond(request, response),
                            () -> request.connection().close());
        }
    }

    private static void respond(HttpServerRequest request, Reply reply) {
        request.response().headers().addAll(reply.headers()).remove("Transfer-Encoding");
        request.response().setStatusCode(reply.status()).end(reply.body());
    }
}
