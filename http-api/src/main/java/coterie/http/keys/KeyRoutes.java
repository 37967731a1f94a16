package coterie.http.keys;

import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.Expiry;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.KeyPath;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.api.Failure;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.ClusterView;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.storage.Change;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import io.vertx.core.http.HttpHeaders;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Handles {@code /v1/kv/{bucket}/{key}}: reads, writes and deletes of ordinary keys. */
public final class KeyRoutes {

    private static final Set<String> READ_PARAMETERS = Set.of("replica", Watches.WAIT);

    /** A burst of touches can fill a key with siblings, which the context of a new read covers. */
    private static final int MAX_TOUCH_ATTEMPTS = 32;

    private final KeyOperations keys;
    private final ClusterView cluster;
    private final AdmissionControl admission;
    private final Watches watches;
    private final ContentReader contents;

    public KeyRoutes(
            KeyOperations keys,
            AdmissionControl admission,
            Watches watches,
            ContentReader contents) {
        this.watches = watches;
        this.keys = keys;
        this.cluster = keys.cluster();
        this.admission = admission;
        this.contents = contents;
    }

    public void get(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        RequestHeaders asked = keys.headers(exchange, key.bucket(), RequestKind.READ);
        ContextTokens.Seen seen = seen(key, asked);
        Map<String, byte[]> parameters = target.parameters(READ_PARAMETERS);
        byte[] replica = parameters.get("replica");
        long waitNanos = Watches.waitNanos(parameters);
        if (waitNanos > 0 && replica != null) {
            throw RequestRejectedException.badRequest("wait cannot be combined with replica");
        }
        if (waitNanos > 0) {
            watch(exchange, key, seen, asked, waitNanos);
            return;
        }
        if (replica != null) {
            if (asked.isSession()) {
                throw RequestHeaders.noSession("?replica=");
            }
            String name = new String(replica, StandardCharsets.UTF_8);
            keys.store()
                    .held(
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
                        keys.get(
                                key,
                                seen,
                                asked,
                                timeoutNanos,
                                exchange.report().trace(key, asked.n(), false),
                                outcome -> answerOnLoop(exchange, key, asked, outcome)));
    }

    private void watch(
            HttpExchange exchange,
            Key key,
            ContextTokens.@Nullable Seen seen,
            RequestHeaders asked,
            long waitNanos) {
        watches.<ReadOutcome>watch(
                exchange,
                key,
                false,
                waitNanos,
                (timeoutNanos, listener) ->
                        keys.get(key, seen, asked, timeoutNanos, null, listener),
                outcome ->
                        outcome instanceof ReadOutcome.Read read
                                && ReadResponseWriter.isKnown(exchange, key, read.siblings()),
                outcome -> answer(exchange, key, asked, outcome));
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
            case Failure failure -> exchange.problem(keys.problem(key, asked, failure, false));
        }
    }

    public void put(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parameters(Set.of());
        RequestHeaders asked = keys.headers(exchange, key.bucket(), RequestKind.WRITE);
        rejectConditions(exchange);
        ContextTokens.Seen seen = seen(key, asked);
        Expiry expiry = Expiry.of(exchange.headers());
        contents.read(
                exchange,
                (content, body) ->
                        write(
                                exchange,
                                key,
                                new KeyWrite.Store(
                                        content.expiringAt(expiry.resolve(cluster, key.bucket()))),
                                seen,
                                asked,
                                body));
    }

    /** Updates a map. */
    public void post(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        boolean isForced = RangeQuery.flag(target.parameters(Set.of("force")), "force");
        RequestHeaders asked = keys.headers(exchange, key.bucket(), RequestKind.WRITE);
        rejectConditions(exchange);
        ContextTokens.Seen seen = seen(key, asked);
        String requestId = StrongHeaders.requestId(exchange.headers());
        BodyReader.hold(
                exchange,
                MapUpdateBody.maxBytes(contents.maxValueBytes()),
                (json, body) ->
                        write(
                                exchange,
                                key,
                                keys.update(
                                        key, json, requestId, contents.maxValueBytes(), isForced),
                                seen,
                                asked,
                                body));
    }

    /** Changes a value's expiry, by reading the value and writing it with the read's context. */
    public void touch(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parameters(Set.of());
        RequestHeaders reading = keys.headers(exchange, key.bucket(), RequestKind.READ);
        RequestHeaders writing = keys.headers(exchange, key.bucket(), RequestKind.WRITE);
        rejectConditions(exchange);
        ContextTokens.Seen seen = seen(key, reading);
        long expiresAt = Expiry.ofTouch(exchange.headers()).resolve(cluster, key.bucket());
        LongConsumer start =
                timeoutNanos ->
                        attempt(
                                exchange,
                                new Touch(
                                        key,
                                        seen,
                                        reading,
                                        writing,
                                        expiresAt,
                                        System.nanoTime() + timeoutNanos),
                                1);
        Expiry.withoutBody(
                exchange, () -> admission.enter(exchange, reading.timeoutNanos(), null, start));
    }

    private record Touch(
            Key key,
            ContextTokens.@Nullable Seen seen,
            RequestHeaders reading,
            RequestHeaders writing,
            long expiresAt,
            long deadlineNanos) {
        long remainingNanos() {
            return Math.max(1, deadlineNanos - System.nanoTime());
        }
    }

    private void attempt(HttpExchange exchange, Touch touch, int attempts) {
        keys.get(
                touch.key(),
                touch.seen(),
                touch.reading(),
                touch.remainingNanos(),
                null,
                outcome ->
                        exchange.onLoop(() -> {
                            if (outcome instanceof ReadOutcome.Read found
                                    && !found.siblings().isAbsent()) {
                                rewrite(exchange, touch, found, attempts);
                            } else {
                                answer(exchange, touch.key(), touch.reading(), outcome);
                            }
                        }));
    }

    private void rewrite(HttpExchange exchange, Touch touch, ReadOutcome.Read found, int attempts) {
        Key key = touch.key();
        RequestHeaders asked = touch.writing();
        if (found.siblings().hasEntries()) {
            throw new RequestRejectedException(
                    Problem.of(
                            ProblemCode.CONFLICT,
                            "'" + key + "' is a map, and maps cannot expire"));
        }
        // A read still returns equal siblings that do not expire.
        List<Value> values =
                found.siblings().values().stream()
                        .map(one ->
                                one.value() instanceof Content content
                                        ? content.expiringAt(touch.expiresAt())
                                        : one.value())
                        .distinct()
                        .toList();
        if (values.size() > 1) {
            throw new RequestRejectedException(
                    Problem.of(
                            ProblemCode.CONFLICT,
                            "'"
                                    + key
                                    + "' has siblings: read, merge, and write with the context and the expiry"));
        }
        KeyWrite action = new KeyWrite.Store(values.getFirst());
        keys.put(
                key,
                action,
                new ContextTokens.Seen(found.siblings().context(), found.latestMillis()),
                asked,
                touch.remainingNanos(),
                exchange.report().trace(key, asked.n(), false),
                outcome ->
                        exchange.onLoop(() -> {
                            if (isFull(outcome)
                                    && attempts < MAX_TOUCH_ATTEMPTS
                                    && !exchange.isOver()) {
                                attempt(exchange, touch, attempts + 1);
                            } else {
                                answer(exchange, key, action, asked, outcome);
                            }
                        }));
    }

    private static boolean isFull(WriteOutcome outcome) {
        return outcome instanceof WriteOutcome.Refused rejected
                && (rejected.reason() instanceof Change.TooManySiblings
                        || rejected.reason() instanceof Change.SiblingsTooLarge);
    }

    public void delete(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parameters(Set.of());
        RequestHeaders asked = keys.headers(exchange, key.bucket(), RequestKind.WRITE);
        rejectConditions(exchange);
        write(exchange, key, KeyWrite.DELETE, seen(key, asked), asked, null);
    }

    private void write(
            HttpExchange exchange,
            Key key,
            KeyWrite action,
            ContextTokens.@Nullable Seen seen,
            RequestHeaders asked,
            @Nullable BodyReader body) {
        admission.enter(
                exchange,
                asked.timeoutNanos(),
                body,
                timeoutNanos ->
                        keys.put(
                                key,
                                action,
                                seen,
                                asked,
                                timeoutNanos,
                                exchange.report().trace(key, asked.n(), false),
                                outcome -> {
                                    BodyReader.releaseIfAny(body);
                                    exchange.onLoop(
                                            () -> answer(exchange, key, action, asked, outcome));
                                }));
    }

    private void answer(
            HttpExchange exchange,
            Key key,
            KeyWrite action,
            RequestHeaders asked,
            WriteOutcome outcome) {
        if (exchange.isOver()) {
            exchange.abandon();
            return;
        }
        KeyResult result = keys.result(key, action, asked, outcome);
        if (outcome instanceof WriteOutcome.Written written) {
            if (result.context() != null) {
                exchange.header(RequestHeaders.CONTEXT, result.context());
            }
            ReadResponseWriter.evidence(exchange, written.evidence());
            if (action instanceof KeyWrite.Store(Value value)) {
                Expiry.announce(exchange, value);
            }
            exchange.end(204);
        } else {
            exchange.problem(Objects.requireNonNull(result.problem()));
        }
    }

    private static ContextTokens.@Nullable Seen seen(Key key, RequestHeaders asked) {
        return ContextTokens.seen(key, asked.context(), RequestHeaders.CONTEXT);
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
