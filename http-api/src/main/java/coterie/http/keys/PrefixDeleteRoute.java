package coterie.http.keys;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.StrongKeys;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.features.scan.PrefixDelete;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.Subrequests;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.http.usage.Use;
import coterie.ring.Key;
import coterie.storage.memory.Reservation;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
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

    public void deleteOrdinary(HttpExchange exchange, RequestTarget target) {
        String bucket = KeyPath.bucket(target.path());
        RequestHeaders.rejectSingleKeyHeaders(exchange.headers(), "a delete of many keys");
        RequestHeaders read = keyOperations.parseOptions(exchange, bucket, RequestKind.READ);
        RequestHeaders write = keyOperations.parseOptions(exchange, bucket, RequestKind.WRITE);
        ListRequest page = parseListRequest(target, bucket, read);
        PrefixDelete delete =
                new PrefixDelete.Ordinary(
                        keyOperations.store(),
                        keyOperations.cluster(),
                        System::nanoTime,
                        page,
                        write.requiredReplicas());
        exchange.telemetry()
                .setUse(
                        read.applyTo(
                                Use.of(Space.ORDINARY, bucket, Kind.SCAN),
                                keyOperations.cluster()));
        new PageDelete(
                        exchange,
                        bucket,
                        read,
                        delete,
                        key -> keyOperations.use(key, KeyWrite.Store.DELETE, write))
                .start();
    }

    public void deleteStrong(HttpExchange exchange, RequestTarget target) {
        String bucket = KeyPath.bucket(target.path());
        StrongKeyHeaders.rejectOrdinaryKeyHeaders(exchange.headers());
        RequestHeaders.rejectSingleKeyHeaders(exchange.headers(), "a delete of many keys");
        RequestHeaders options = RequestHeaders.timeoutOnly(exchange.headers());
        ListRequest page = parseListRequest(target, bucket, options);
        PrefixDelete delete = new PrefixDelete.Strong(strongKeys, System::nanoTime, page);
        exchange.telemetry().setUse(Use.of(Space.STRONG, bucket, Kind.SCAN));
        new PageDelete(
                        exchange,
                        bucket,
                        options,
                        delete,
                        key -> Use.of(Space.STRONG, key, Kind.WRITE, 0))
                .start();
    }

    private ListRequest parseListRequest(
            RequestTarget target, String bucket, RequestHeaders options) {
        QueryParameters parameters = target.parseAllowedParameters(PARAMETERS);
        ListRequest page = listRoute.parseListRequest(parameters, bucket, options);
        if (!parameters.flag("all") && page.prefix().length == 0) {
            throw RequestRejectedException.badRequest(
                    "the prefix is empty: give a prefix, or all=true to delete every key of '"
                            + bucket
                            + "'");
        }
        return page;
    }

    private record KeyDelete(Key key, ApiOperation operation, PageDelete page)
            implements Subrequests.Subrequest<KeyResult> {
        @Override
        public @Nullable Use use() {
            return page.useOf.apply(key);
        }

        @Override
        public void start(long timeoutNanos, Consumer<KeyResult> listener) {
            page.delete.delete(
                    key,
                    page.coverage,
                    timeoutNanos,
                    outcome ->
                            page.exchange.runOnEventLoop(
                                    () -> listener.accept(page.onOutcome(key, outcome))));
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
    private final class PageDelete implements Iterator<KeyDelete>, Subrequests.Sink<KeyResult> {

        private final HttpExchange exchange;
        private final String bucket;
        private final RequestHeaders options;
        private final PrefixDelete delete;
        private final Reservation memory;
        private final Function<Key, @Nullable Use> useOf;
        private ListOutcome.Listed listed = new ListOutcome.Listed(List.of(), null);
        private Coverage coverage = Coverage.COMPLETE;
        private long startNanos;
        private int startedCount;
        private int deletedCount;
        private @Nullable Problem failure;

        PageDelete(
                HttpExchange exchange,
                String bucket,
                RequestHeaders options,
                PrefixDelete delete,
                Function<Key, @Nullable Use> useOf) {
            this.exchange = exchange;
            this.bucket = bucket;
            this.options = options;
            this.delete = delete;
            this.memory = exchange.newReservation();
            this.useOf = useOf;
        }

        void start() {
            Consumer<ListOutcome> listener =
                    outcome -> {
                        ListOutcome kept =
                                outcome instanceof ListOutcome.Listed page
                                                && !memory.tryAdd(page.heapBytes())
                                        ? Failure.Overloaded.OVERLOADED
                                        : outcome;
                        exchange.runOnEventLoop(() -> onListed(kept));
                    };
            exchange.telemetry()
                    .auditStart(() ->
                            exchange.runOnEventLoop(() ->
                                    admission.admit(
                                            exchange,
                                            options.timeoutNanos(),
                                            null,
                                            _ -> delete.list(listener))));
        }

        private void onListed(ListOutcome outcome) {
            switch (outcome) {
                case ListOutcome.Listed page -> {
                    listed = page;
                    exchange.telemetry().addWork(page.keys().size());
                    coverage = page.coverage();
                    startNanos = System.nanoTime();
                    new Subrequests<>(exchange, admission, gate, options.timeoutNanos(), this, this)
                            .resume();
                }
                case Failure cause ->
                        exchange.sendProblem(
                                FailureMapper.problem(cause, false).with("outcome", "not-applied"));
            }
        }

        private KeyResult onOutcome(Key key, PrefixDelete.Outcome outcome) {
            return switch (outcome) {
                case PrefixDelete.Done done -> {
                    coverage = coverage.and(done.coverage());
                    yield done.isDeleted()
                            ? KeyResult.written(key, null)
                            : KeyResult.failed(key, Problem.notFound("the listed value is gone"));
                }
                case PrefixDelete.Rejected(var reason) ->
                        KeyResult.failed(
                                key, FailureMapper.problem(key, reason, KeyWrite.Store.DELETE));
                case PrefixDelete.Failed(Failure cause, boolean isWrite) -> {
                    if (isWrite) {
                        keyOperations.meter().recordWriteFailure(cause);
                    }
                    yield KeyResult.failed(
                            key,
                            delete instanceof PrefixDelete.Strong
                                    ? FailureMapper.problem(cause, isWrite)
                                    : keyOperations.problem(key, options, cause, isWrite));
                }
            };
        }

        @Override
        public boolean hasNext() {
            return startedCount < listed.keys().size()
                    && failure == null
                    && (startedCount == 0
                            || System.nanoTime() - startNanos < options.timeoutNanos() / 2);
        }

        @Override
        public KeyDelete next() {
            boolean isStrong = delete instanceof PrefixDelete.Strong;
            return new KeyDelete(
                    Key.of(bucket, listed.keys().get(startedCount++)),
                    isStrong ? ApiOperation.STRONG_DELETE : ApiOperation.DELETE,
                    this);
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void accept(int index, KeyResult result) {
            Problem problem = result.problem();
            if (problem == null) {
                deletedCount++;
            } else if (failure == null && problem.code() != ProblemCode.NOT_FOUND) {
                failure = problem;
            }
        }

        @Override
        public void end() {
            memory.releaseAll();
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
                ListRoute.addCoverageHeader(exchange, coverage);
                ListRoute.addCoverageFields(document, coverage);
                exchange.sendJson(200, document);
            }
        }
    }
}
