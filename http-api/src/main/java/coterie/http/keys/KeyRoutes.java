package coterie.http.keys;

import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.KeyPath;
import coterie.http.edge.Problem;
import coterie.http.edge.RequestMeter;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyValueStore;
import coterie.replication.api.PutRequest;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.replication.cluster.ClusterView;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import io.vertx.core.http.HttpHeaders;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Handles {@code /v1/kv/{bucket}/{key}}: reads, writes and deletes of ordinary keys. */
public final class KeyRoutes {

    private static final Set<String> READ_PARAMETERS = Set.of("replica");

    private final KeyValueStore store;
    private final ClusterView cluster;
    private final RequestMeter meter;
    private final AdmissionControl admission;
    private final ContentReader contents;

    public KeyRoutes(
            KeyValueStore store,
            ClusterView cluster,
            RequestMeter meter,
            AdmissionControl admission,
            ContentReader contents) {
        this.store = store;
        this.cluster = cluster;
        this.meter = meter;
        this.admission = admission;
        this.contents = contents;
    }

    public void get(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        RequestHeaders asked = headers(exchange, key, RequestKind.READ);
        ContextTokens.Seen seen = seen(key, asked);
        CausalContext atLeast = seen == null ? null : seen.context();
        Map<String, byte[]> parameters = target.parameters(READ_PARAMETERS);
        byte[] replica = parameters.get("replica");
        if (replica != null) {
            if (asked.isSession()) {
                throw RequestHeaders.noSession("?replica=");
            }
            String name = new String(replica, StandardCharsets.UTF_8);
            store.held(
                    key,
                    member(name),
                    asked.timeoutNanos(),
                    outcome -> answerOnLoop(exchange, key, asked, outcome));
            return;
        }
        admission.enter(
                exchange,
                asked.timeoutNanos(),
                null,
                timeoutNanos ->
                        store.get(
                                new GetRequest(
                                        key,
                                        atLeast,
                                        asked.n(),
                                        asked.count(),
                                        asked.kind(),
                                        timeoutNanos,
                                        exchange.report().trace(key, asked.n(), false)),
                                outcome -> answerOnLoop(exchange, key, asked, outcome)));
    }

    private void answerOnLoop(
            HttpExchange exchange, Key key, RequestHeaders asked, ReadOutcome outcome) {
        long bytes = outcome instanceof ReadOutcome.Read read ? read.siblings().sizeBytes() : 0;
        exchange.onLoop(bytes, () -> answer(exchange, key, asked, outcome));
    }

    private NodeId member(String name) {
        for (Member member : cluster.ring().members()) {
            if (member.id().value().equals(name)) {
                return member.id();
            }
        }
        throw new RequestRejectedException(
                Problem.notFound("there is no member '" + name + "' in this cluster"));
    }

    private void answer(HttpExchange exchange, Key key, RequestHeaders asked, ReadOutcome outcome) {
        if (exchange.isOver()) {
            exchange.abandon();
            return;
        }
        switch (outcome) {
            case ReadOutcome.Read read ->
                    ReadResponseWriter.write(
                            exchange, key, read, cluster.agreed().strong().areInUse());
            case Failure failure -> exchange.problem(problem(key, asked, failure, false));
        }
    }

    public void put(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parameters(Set.of());
        RequestHeaders asked = headers(exchange, key, RequestKind.WRITE);
        rejectConditions(exchange);
        ContextTokens.Seen seen = seen(key, asked);
        contents.read(
                exchange, (content, body) -> write(exchange, key, content, seen, asked, body));
    }

    public void delete(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parameters(Set.of());
        RequestHeaders asked = headers(exchange, key, RequestKind.WRITE);
        rejectConditions(exchange);
        write(exchange, key, Tombstone.TOMBSTONE, seen(key, asked), asked, null);
    }

    private void write(
            HttpExchange exchange,
            Key key,
            Value value,
            ContextTokens.@Nullable Seen seen,
            RequestHeaders asked,
            @Nullable BodyReader body) {
        admission.enter(
                exchange,
                asked.timeoutNanos(),
                body,
                timeoutNanos ->
                        store.put(
                                new PutRequest(
                                        key,
                                        value,
                                        seen == null ? null : seen.context(),
                                        seen == null ? null : seen.latestMillis(),
                                        asked.n(),
                                        asked.count(),
                                        asked.kind(),
                                        timeoutNanos,
                                        exchange.report().trace(key, asked.n(), false)),
                                outcome -> {
                                    BodyReader.releaseIfAny(body);
                                    exchange.onLoop(() -> answer(exchange, key, asked, outcome));
                                }));
    }

    private void answer(
            HttpExchange exchange, Key key, RequestHeaders asked, WriteOutcome outcome) {
        if (exchange.isOver()) {
            exchange.abandon();
            return;
        }
        switch (outcome) {
            case WriteOutcome.Written written -> {
                exchange.header(
                        RequestHeaders.CONTEXT,
                        ContextTokens.encode(key, written.context(), written.latestMillis()));
                ReadResponseWriter.evidence(exchange, written.evidence());
                exchange.end(204);
            }
            case WriteOutcome.Refused rejected ->
                    exchange.problem(FailureMapper.problem(rejected.reason()));
            case Failure failure -> {
                meter.writeFailed(failure);
                exchange.problem(problem(key, asked, failure, true));
            }
        }
    }

    private Problem problem(Key key, RequestHeaders asked, Failure failure, boolean isWrite) {
        if (!asked.isSession()) {
            Problem problem = FailureMapper.problem(failure, isWrite);
            return failure instanceof Failure.QuorumNotMet missed && missed.required() > 1
                    ? problem.advising("a lower " + (isWrite ? "W" : "R") + " may succeed")
                    : problem;
        }
        int n = Math.min(cluster.agreed().bucket(key.bucket()).n(), cluster.claimants());
        return FailureMapper.ofSession(failure, ReplicaCount.Word.QUORUM.of(n), isWrite);
    }

    private RequestHeaders headers(HttpExchange exchange, Key key, RequestKind kind) {
        StrongHeaders.rejectFence(exchange.headers());
        RequestHeaders asked =
                RequestHeaders.read(
                        exchange.headers(),
                        kind,
                        cluster.agreed().bucket(key.bucket()),
                        cluster.claimants());
        if (asked.isSession()) {
            exchange.header(RequestHeaders.SESSION, "1");
        }
        return asked;
    }

    private static ContextTokens.@Nullable Seen seen(Key key, RequestHeaders asked) {
        String token = asked.context();
        if (token == null) {
            return null;
        }
        try {
            return ContextTokens.decode(key, token);
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(
                    "Coterie-Context "
                            + e.getMessage()
                            + "; send the context of a response for the same bucket and key");
        }
    }

    private static void rejectConditions(HttpExchange exchange) {
        boolean matches = exchange.headers().contains(HttpHeaders.IF_MATCH);
        if (matches || exchange.headers().contains(HttpHeaders.IF_NONE_MATCH)) {
            String name = matches ? "If-Match" : "If-None-Match";
            throw RequestRejectedException.badRequest(
                    name
                            + " is '"
                            + exchange.headers().get(name)
                            + "', but only strong keys, under /v1/strong, support conditional writes");
        }
    }
}
