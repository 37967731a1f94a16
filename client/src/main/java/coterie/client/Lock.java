package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** An acquired lock. It expires unless it is renewed within its time to live. */
public final class Lock {

    private final Coterie client;
    private final String name;
    private final long token;

    private Lock(Coterie client, String name, long token) {
        this.client = client;
        this.name = name;
        this.token = token;
    }

    static CompletableFuture<Lock> take(Coterie client, String name, String owner, Duration ttl) {
        return send(client, "POST", name, Map.of("owner", owner, "ttl", ttl.toMillis() + "ms"))
                .thenApply(response ->
                        new Lock(
                                client, name, response.successful().json().path("token").asLong()));
    }

    public long token() {
        return token;
    }

    /** A client whose requests to strong keys are refused once a later holder has touched them. */
    public Coterie fenced() {
        return client.with("Coterie-Fence", name + "=" + token);
    }

    public CompletableFuture<Void> renew() {
        return send(client, "PUT", name, Map.of("token", token)).thenAccept(Response::successful);
    }

    public CompletableFuture<Void> release() {
        return client.send(
                        Request.of(
                                "DELETE", "/v1/locks/" + Request.escape(name) + "?token=" + token))
                .thenAccept(Response::successful);
    }

    private static CompletableFuture<Response> send(
            Coterie client, String method, String name, Map<String, ?> body) {
        return client.send(
                Request.of(method, "/v1/locks/" + Request.escape(name))
                        .withBody(
                                "application/json",
                                DocumentCodec.JSON.valueToTree(body).toString().getBytes(UTF_8)));
    }
}
