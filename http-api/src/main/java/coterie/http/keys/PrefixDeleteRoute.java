package coterie.http.keys;

import coterie.http.edge.AdmissionControl;
import coterie.http.edge.ApiOperation;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.KeyPath;
import coterie.http.edge.PercentEncoding;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.http.edge.Subrequests;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.strong.register.Condition;
import coterie.ring.Key;
import coterie.storage.version.Tombstone;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code DELETE /v1/kv/{bucket}} and {@code DELETE /v1/strong/{bucket}}: lists one page of
 * keys and deletes each of them. The client asks for the next page, so the node keeps no job state.
 */
public record PrefixDeleteRoute(
        KeyOperations keyOperations,
        StrongKeys strongKeys,
        ListRoute listRoute,
        AdmissionControl admission,
        ReadinessGate gate) {

    private static final Set<String> PARAMETERS = Set.of("prefix", "after", "limit", "all");

    private interface Deleter {
        void delete(Key key, long timeoutNanos, Consumer<KeyResult> listener);
    }

    public void deleteOrdinary(HttpExchange exchange, RequestTarget target) {
        String bucket = KeyPath.bucket(target.path());
        RequestHeaders.rejectSingleKeyHeaders(exchange.headers(), "a delete of many keys");
        RequestHeaders readOptions =
                withOverlappingReadQuorum(
                        keyOperations.parseOptions(exchange, bucket, RequestKind.READ), bucket);
        RequestHeaders writeOptions =
                keyOperations.parseOptions(exchange, bucket, RequestKind.WRITE);

        deletePage(
                exchange,
                parseListRequest(target, bucket, readOptions),
                keyOperations.store()::list,
                ApiOperation.DELETE,
                (key, timeoutNanos, listener) ->
                        keyOperations.readAndDelete(
                                key, readOptions, writeOptions, timeoutNanos, listener));
    }

    /**
     * Defaults to an R that overlaps the write quorum. With a lower R, the listing and the reads
     * would skip keys that a stale replica lacks.
     */
    private RequestHeaders withOverlappingReadQuorum(RequestHeaders options, String bucket) {
        if (options.requiredReplicas() != null) {
            return options;
        }
        BucketProperties properties = keyOperations.cluster().metadata().bucket(bucket);
        int members = keyOperations.cluster().eligibleOwnerCount();
        int n = Objects.requireNonNullElse(options.n(), Math.min(properties.n(), members));
        ReplicaCount r = properties.overlappingR(members);
        if (r.resolve(n) > n) {
            r = ReplicaCount.Symbolic.ALL;
        } else if (options.isSession() && r.resolve(n) < ReplicaCount.Symbolic.QUORUM.resolve(n)) {
            r = ReplicaCount.Symbolic.QUORUM;
        }
        return new RequestHeaders(options.n(), r, options.kind(), null, options.timeoutNanos());
    }

    public void deleteStrong(HttpExchange exchange, RequestTarget target) {
        String bucket = KeyPath.bucket(target.path());
        StrongKeyHeaders.rejectOrdinaryKeyHeaders(exchange.headers());
        RequestHeaders.rejectSingleKeyHeaders(exchange.headers(), "a delete of many keys");
        deletePage(
                exchange,
                parseListRequest(target, bucket, RequestHeaders.timeoutOnly(exchange.headers())),
                strongKeys::listStrong,
                ApiOperation.STRONG_DELETE,
                this::deleteStrongKey);
    }

    /** Deletes the version that it reads, so that a concurrent write survives. */
    private void deleteStrongKey(Key key, long timeoutNanos, Consumer<KeyResult> listener) {
        long deadline = System.nanoTime() + timeoutNanos;
        strongKeys.execute(
                new StrongRequest(key, StrongRequest.Read.READ, null, timeoutNanos),
                read -> {
                    if (read instanceof StrongOutcome.Found found) {
                        StrongRequest.Change delete =
                                new StrongRequest.Change(
                                        new Condition.Unchanged(found.version()),
                                        Tombstone.TOMBSTONE);
                        strongKeys.execute(
                                new StrongRequest(
                                        key,
                                        delete,
                                        null,
                                        Math.max(1, deadline - System.nanoTime())),
                                outcome -> listener.accept(result(key, outcome, true)));
                    } else {
                        listener.accept(result(key, read, false));
                    }
                });
    }

    private KeyResult result(Key key, StrongOutcome outcome, boolean isWrite) {
        if (outcome instanceof Failure failure) {
            if (isWrite) {
                keyOperations.meter().recordWriteFailure(failure);
            }
            return KeyResult.failed(key, FailureMapper.problem(failure, isWrite));
        }
        return outcome instanceof StrongOutcome.Changed
                ? KeyResult.written(key, null)
                : KeyResult.failed(
                        key, Problem.notFound("the listed value of '" + key + "' is gone"));
    }

    private ListRequest parseListRequest(
            RequestTarget target, String bucket, RequestHeaders options) {
        Map<String, byte[]> parameters = target.parseAllowedParameters(PARAMETERS);
        ListRequest page = listRoute.parseListRequest(parameters, bucket, options);
        if (!RangeQuery.parseBooleanParameter(parameters, "all") && page.prefix().length == 0) {
            throw RequestRejectedException.badRequest(
                    "the prefix is empty: give a prefix, or all=true to delete every key of '"
                            + bucket
                            + "'");
        }
        return page;
    }

    private void deletePage(
            HttpExchange exchange,
            ListRequest request,
            BiConsumer<ListRequest, Consumer<ListOutcome>> listing,
            ApiOperation operation,
            Deleter deleter) {
        Consumer<ListOutcome> listener =
                outcome ->
                        exchange.runOnEventLoop(() -> {
                            switch (outcome) {
                                case ListOutcome.Listed listed -> {
                                    PageDelete page =
                                            new PageDelete(
                                                    exchange, request, listed, operation, deleter);
                                    new Subrequests<>(
                                                    exchange,
                                                    admission,
                                                    gate,
                                                    request.timeoutNanos(),
                                                    page,
                                                    page)
                                            .resume();
                                }
                                case Failure failure ->
                                        exchange.sendProblem(
                                                FailureMapper.problem(failure, false)
                                                        .with("outcome", "not-applied"));
                            }
                        });
        exchange.telemetry()
                .auditStart(() -> exchange.runOnEventLoop(() -> listing.accept(request, listener)));
    }

    private record KeyDelete(Key key, ApiOperation operation, Deleter deleter)
            implements Subrequests.Subrequest<KeyResult> {

        @Override
        public void start(long timeoutNanos, Consumer<KeyResult> listener) {
            deleter.delete(key, timeoutNanos, listener);
        }

        @Override
        public KeyResult failureResult(Problem problem) {
            return KeyResult.failed(key, problem);
        }
    }

    /**
     * The deletes of one page. It ends early after a failure, or after half of the timeout, so that
     * a slow cluster still responds before its client gives up.
     */
    private static final class PageDelete
            implements Iterator<KeyDelete>, Subrequests.Sink<KeyResult> {

        private final HttpExchange exchange;
        private final ListRequest request;
        private final ListOutcome.Listed listed;
        private final ApiOperation operation;
        private final Deleter deleter;
        private final long startNanos = System.nanoTime();
        private int startedCount;
        private int deletedCount;
        private @Nullable Problem failure;

        PageDelete(
                HttpExchange exchange,
                ListRequest request,
                ListOutcome.Listed listed,
                ApiOperation operation,
                Deleter deleter) {
            this.exchange = exchange;
            this.request = request;
            this.listed = listed;
            this.operation = operation;
            this.deleter = deleter;
        }

        @Override
        public boolean hasNext() {
            return startedCount < listed.keys().size()
                    && failure == null
                    && (startedCount == 0
                            || System.nanoTime() - startNanos < request.timeoutNanos() / 2);
        }

        @Override
        public KeyDelete next() {
            return new KeyDelete(
                    Key.of(request.bucket(), listed.keys().get(startedCount++)),
                    operation,
                    deleter);
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void accept(KeyResult result) {
            Problem problem = result.problem();
            if (problem == null) {
                deletedCount++;
            } else if (failure == null && problem.code() != ProblemCode.NOT_FOUND) {
                failure = problem;
            }
        }

        @Override
        public void end() {
            if (exchange.isDone()) {
                exchange.abandon();
            } else if (failure != null) {
                exchange.sendProblem(
                        failure.withAdvice("part of the page may be deleted, so repeat the request")
                                .with("outcome", "unknown")
                                .with("deleted", deletedCount));
            } else {
                Map<String, Object> document = new LinkedHashMap<>(Map.of("deleted", deletedCount));
                byte[] next =
                        startedCount < listed.keys().size()
                                ? listed.keys().get(startedCount - 1)
                                : listed.next();
                if (next != null) {
                    document.put("next", PercentEncoding.encode(next));
                }
                exchange.sendJson(200, document);
            }
        }
    }
}
