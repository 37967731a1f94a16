package coterie.http.keys;

import coterie.http.edge.BodyReader;
import coterie.http.edge.Expiry;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.KeyPath;
import coterie.http.edge.Problem;
import coterie.http.edge.RequestFilter;
import coterie.http.edge.RequestMeter;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.api.Failure;
import coterie.replication.api.RequestTrace;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.Grant;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.FencingToken;
import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import io.vertx.core.http.HttpHeaders;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles {@code /v1/strong/{bucket}} and its keys, each of which has one linearizable value. */
public final class StrongRoutes {

    private final StrongKeys keys;
    private final ClusterView cluster;
    private final ListRoute list;
    private final RequestMeter meter;
    private final StrongAdmission admission;
    private final Watches watches;
    private final ContentReader contents;

    public StrongRoutes(
            StrongKeys keys,
            ClusterView cluster,
            ListRoute list,
            RequestMeter meter,
            StrongAdmission admission,
            Watches watches,
            ContentReader contents) {
        this.watches = watches;
        this.keys = keys;
        this.cluster = cluster;
        this.list = list;
        this.meter = meter;
        this.admission = admission;
        this.contents = contents;
    }

    public void get(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        long waitNanos = Watches.waitNanos(target.parameters(Set.of(Watches.WAIT)));
        StrongHeaders.rejectOthers(exchange.headers());
        // The value's type is left out, so that the answer is the same where there is no value.
        if (AcceptHeader.objectDocument(HeaderValues.listed(exchange, HttpHeaders.ACCEPT), "")) {
            throw RequestRejectedException.badRequest(
                    "Accept requests "
                            + ObjectDocument.CONTENT_TYPE
                            + ", but a strong key has no siblings: only its value is returned");
        }
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        FencingToken fence = StrongHeaders.fence(exchange.headers());
        if (waitNanos > 0 && fence != null) {
            throw RequestRejectedException.badRequest(
                    "wait cannot be combined with " + StrongHeaders.FENCE);
        }
        if (waitNanos > 0) {
            watch(
                    exchange,
                    new StrongRequest(key, StrongRequest.Read.READ, null, timeoutNanos),
                    waitNanos);
            return;
        }
        if (fence != null) {
            // The key remembers the token, and rejects lower ones from then on.
            RequestFilter.require(exchange, Grant.Role.WRITE, key.bucket());
        }
        ask(
                exchange,
                new StrongRequest(
                        key, StrongRequest.Read.READ, fence, timeoutNanos, trace(exchange, key)),
                null);
    }

    private void watch(HttpExchange exchange, StrongRequest read, long waitNanos) {
        watches.<StrongOutcome>watch(
                exchange,
                read.key(),
                true,
                waitNanos,
                (timeoutNanos, listener) -> keys.strong(read.within(timeoutNanos), listener),
                outcome ->
                        outcome instanceof StrongOutcome.Found found
                                ? HeaderValues.isKnown(exchange, StrongHeaders.tag(found.version()))
                                : outcome instanceof StrongOutcome.Absent
                                        && !exchange.headers().contains(HttpHeaders.IF_NONE_MATCH),
                outcome -> answer(exchange, read, outcome));
    }

    public void put(HttpExchange exchange, RequestTarget target) {
        Key key = key(exchange, target);
        Condition condition = StrongHeaders.condition(exchange.headers());
        String id = StrongHeaders.requestId(exchange.headers());
        FencingToken fence = StrongHeaders.fence(exchange.headers());
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        Expiry expiry = Expiry.of(exchange.headers());
        contents.read(
                exchange,
                (content, body) -> {
                    StrongRequest.Change change =
                            new StrongRequest.Change(
                                    condition,
                                    content.expiringAt(expiry.resolve(cluster, key.bucket())),
                                    id,
                                    expiry.asSent());
                    ask(
                            exchange,
                            new StrongRequest(
                                    key, change, fence, timeoutNanos, trace(exchange, key)),
                            body);
                });
    }

    /**
     * Changes a value's expiry, by a compare-and-set that is retried until the request times out.
     */
    public void touch(HttpExchange exchange, RequestTarget target) {
        Key key = key(exchange, target);
        Condition condition = StrongHeaders.touchCondition(exchange.headers());
        FencingToken fence = StrongHeaders.fence(exchange.headers());
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        long expiresAt = Expiry.ofTouch(exchange.headers()).resolve(cluster, key.bucket());
        StrongRequest read =
                new StrongRequest(
                        key, StrongRequest.Read.READ, fence, timeoutNanos, trace(exchange, key));
        BiConsumer<StrongRequest, StrongOutcome> ended =
                (last, outcome) -> exchange.onLoop(() -> answer(exchange, last, outcome));
        Expiry.withoutBody(
                exchange,
                () ->
                        admission.enter(
                                exchange,
                                timeoutNanos,
                                null,
                                fence,
                                failure -> ended.accept(read, failure),
                                left ->
                                        new StrongTouch(
                                                        keys,
                                                        read,
                                                        condition,
                                                        expiresAt,
                                                        System.nanoTime() + left,
                                                        ended)
                                                .attempt()));
    }

    public void delete(HttpExchange exchange, RequestTarget target) {
        Key key = key(exchange, target);
        Condition condition = StrongHeaders.condition(exchange.headers());
        String id = StrongHeaders.requestId(exchange.headers());
        FencingToken fence = StrongHeaders.fence(exchange.headers());
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        StrongRequest.Change change = new StrongRequest.Change(condition, Tombstone.TOMBSTONE, id);
        ask(
                exchange,
                new StrongRequest(key, change, fence, timeoutNanos, trace(exchange, key)),
                null);
    }

    public void list(HttpExchange exchange, RequestTarget target) {
        String bucket = KeyPath.bucket(target.path());
        StrongHeaders.rejectOthers(exchange.headers());
        StrongHeaders.rejectFence(exchange.headers());
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        list.list(
                exchange, target, bucket, null, timeoutNanos, keys::listStrong, keys::rangeStrong);
    }

    private static @Nullable RequestTrace trace(HttpExchange exchange, Key key) {
        return exchange.report().trace(key, null, true);
    }

    private static Key key(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parameters(Set.of());
        StrongHeaders.rejectOthers(exchange.headers());
        return key;
    }

    private void ask(HttpExchange exchange, StrongRequest request, @Nullable BodyReader body) {
        Consumer<StrongOutcome> ended =
                outcome -> {
                    BodyReader.releaseIfAny(body);
                    exchange.onLoop(() -> answer(exchange, request, outcome));
                };
        admission.enter(
                exchange,
                request.timeoutNanos(),
                body,
                request.fence(),
                ended::accept,
                left -> keys.strong(request.within(left), ended));
    }

    private void answer(HttpExchange exchange, StrongRequest request, StrongOutcome outcome) {
        if (exchange.isOver()) {
            exchange.abandon();
            return;
        }
        switch (outcome) {
            case StrongOutcome.Found found -> value(exchange, found.version(), found.content());
            case StrongOutcome.Absent _ ->
                    exchange.problem(
                            Problem.notFound("there is no value under '" + request.key() + "'")
                                    .advising(
                                            "if it is an ordinary key, read it under /v1/kv or without --strong")
                                    .about(request.key()));
            case StrongOutcome.Changed changed -> {
                Version version = changed.version();
                if (version != null) {
                    exchange.header(HttpHeaders.ETAG, StrongHeaders.tag(version))
                            .header(StrongHeaders.VERSION, version.toString());
                }
                if (request.action() instanceof StrongRequest.Change change) {
                    Expiry.announce(exchange, change.value());
                }
                exchange.end(204);
            }
            case StrongOutcome.ConditionFailed failed ->
                    exchange.problem(
                            StrongHeaders.failedCondition(
                                    exchange.headers(), request.key(), failed.present()));
            case StrongOutcome.Fenced fenced ->
                    exchange.problem(
                            StrongHeaders.fenced(exchange.headers(), request.key(), fenced.by()));
            case StrongOutcome.Unresolved _ ->
                    throw new IllegalStateException("the node returned an unresolved intent");
            case StrongOutcome.IdInUse _ ->
                    exchange.problem(StrongHeaders.idInUse(exchange.headers(), request.key()));
            case Failure failure -> {
                boolean isWrite = !request.isRead();
                if (isWrite) {
                    meter.writeFailed(failure);
                }
                exchange.problem(FailureMapper.problem(failure, isWrite));
            }
        }
    }

    private static void value(HttpExchange exchange, Version version, Content content) {
        String tag = StrongHeaders.tag(version);
        exchange.tag(tag).header(StrongHeaders.VERSION, version.toString());
        Expiry.announce(exchange, content);
        Problem failed = ReadResponseWriter.failedCondition(exchange, tag);
        if (failed != null) {
            exchange.problem(failed.with("version", version.toString()));
        } else if (HeaderValues.isKnown(exchange, tag)) {
            exchange.end(304);
        } else {
            ReadResponseWriter.endSandboxed(exchange, content);
        }
    }
}
