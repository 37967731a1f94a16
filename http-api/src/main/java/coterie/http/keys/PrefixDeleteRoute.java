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
import coterie.replication.api.Coverage;
import coterie.replication.api.Failure;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.membership.ClusterView;
import coterie.replication.strong.register.Condition;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.ring.Target;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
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

    private interface Deleter {
        void delete(Key key, long timeoutNanos, Consumer<KeyResult> listener);

        /** What the listing and the deletes so far may have missed. */
        default Coverage coverage() {
            return Coverage.COMPLETE;
        }
    }

    public void deleteOrdinary(HttpExchange exchange, RequestTarget target) {
        String bucket = KeyPath.bucket(target.path());
        RequestHeaders.rejectSingleKeyHeaders(exchange.headers(), "a delete of many keys");
        RequestHeaders requested = keyOperations.parseOptions(exchange, bucket, RequestKind.READ);
        RequestHeaders readOptions = withOverlappingReadQuorum(requested, bucket);
        RequestHeaders writeOptions =
                keyOperations.parseOptions(exchange, bucket, RequestKind.WRITE);

        // A listing with R = 1 reads only one replica, unless it names another N.
        boolean needsN = requested.n() == null && !isOne(requested) && isOne(readOptions);
        RequestHeaders listOptions =
                needsN
                        ? new RequestHeaders(
                                1,
                                readOptions.requiredReplicas(),
                                readOptions.kind(),
                                null,
                                readOptions.timeoutNanos())
                        : readOptions;

        deletePage(
                exchange,
                parseListRequest(target, bucket, listOptions),
                keyOperations.store()::list,
                ApiOperation.DELETE,
                listed ->
                        new OrdinaryKeyDeleter(
                                readOptions, writeOptions, !isOne(requested), listed.coverage()));
    }

    private static boolean isOne(RequestHeaders options) {
        ReplicaCount r = options.requiredReplicas();
        return r != null && r.isOne();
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
                _ -> this::deleteStrongKey);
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
        return outcome instanceof StrongOutcome.Changed ? KeyResult.written(key, null) : gone(key);
    }

    private static KeyResult gone(Key key) {
        return KeyResult.failed(key, Problem.notFound("the listed value of '" + key + "' is gone"));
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
            Function<ListOutcome.Listed, Deleter> newDeleter) {
        Consumer<ListOutcome> listener =
                outcome ->
                        exchange.runOnEventLoop(() -> {
                            switch (outcome) {
                                case ListOutcome.Listed listed -> {
                                    PageDelete page =
                                            new PageDelete(
                                                    exchange,
                                                    request,
                                                    listed,
                                                    operation,
                                                    newDeleter.apply(listed));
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

    /**
     * Reads each ordinary key and deletes what it read, so that a concurrent write survives. It
     * tries all available primaries, because a write with a lower N is only on the first.
     */
    private final class OrdinaryKeyDeleter implements Deleter {

        private final RequestHeaders readOptions;
        private final RequestHeaders writeOptions;
        private final boolean triesAllPrimaries;
        private final AtomicReference<Coverage> coverage;

        OrdinaryKeyDeleter(
                RequestHeaders readOptions,
                RequestHeaders writeOptions,
                boolean triesAllPrimaries,
                Coverage listed) {
            this.readOptions = readOptions;
            this.writeOptions = writeOptions;
            this.triesAllPrimaries = triesAllPrimaries;
            // A partial listing of all replicas only has too many keys, which does no harm here.
            this.coverage =
                    new AtomicReference<>(
                            listed.missingReplicas().isEmpty()
                                    ? Coverage.withoutRegions(listed.missingRegions())
                                    : listed);
        }

        @Override
        public Coverage coverage() {
            return Objects.requireNonNull(coverage.get());
        }

        @Override
        public void delete(Key key, long timeoutNanos, Consumer<KeyResult> listener) {
            RequestHeaders wider = triesAllPrimaries ? withAvailablePrimaries(key) : null;
            if (wider == null) {
                keyOperations.readAndDelete(key, readOptions, writeOptions, timeoutNanos, listener);
                return;
            }
            long deadline = System.nanoTime() + timeoutNanos;
            keyOperations.get(
                    key,
                    null,
                    wider,
                    Math.max(1, timeoutNanos / 3),
                    null,
                    outcome ->
                            onRead(
                                    key,
                                    outcome,
                                    Math.max(1, deadline - System.nanoTime()),
                                    listener));
        }

        /** Returns null if that is no more than the read needs anyway. */
        private @Nullable RequestHeaders withAvailablePrimaries(Key key) {
            ClusterView cluster = keyOperations.cluster();
            BucketProperties bucket = cluster.metadata().bucket(key.bucket());
            int n = Objects.requireNonNullElse(readOptions.n(), bucket.n());
            Ring ring = cluster.ring();
            PartitionId partition = ring.partitioner().of(key);
            PreferenceList list =
                    Objects.requireNonNullElse(readOptions.kind(), bucket.kind()).usesLocalList()
                            ? ring.localPreferenceList(
                                    partition,
                                    n,
                                    cluster.metadata().membership().regionOf(cluster.self()))
                            : ring.preferenceList(partition, n);
            List<NodeId> available = new ArrayList<>(list.primaries());
            available.removeAll(coverage().missingReplicas());
            if (available.size()
                    <= Objects.requireNonNull(readOptions.requiredReplicas()).resolve(list.n())) {
                return null;
            }
            return new RequestHeaders(
                    readOptions.n(),
                    new ReplicaCount.Exactly(available.size()),
                    readOptions.kind(),
                    null,
                    readOptions.timeoutNanos());
        }

        private void onRead(
                Key key, ReadOutcome outcome, long timeoutNanos, Consumer<KeyResult> listener) {
            coverage.accumulateAndGet(coverageOf(outcome), Coverage::and);
            if (!(outcome instanceof ReadOutcome.Read read)) {
                keyOperations.readAndDelete(key, readOptions, writeOptions, timeoutNanos, listener);
            } else if (read.siblings().isAbsent()) {
                listener.accept(gone(key));
            } else {
                var context =
                        new ContextTokens.ClientContext(
                                read.siblings().context(), read.latestWriteMillis());
                keyOperations.write(
                        key, KeyWrite.Store.DELETE, context, writeOptions, timeoutNanos, listener);
            }
        }

        private static Coverage coverageOf(ReadOutcome outcome) {
            return switch (outcome) {
                case ReadOutcome.Read read ->
                        new Coverage(
                                read.receipt().replicas().stream()
                                        .filter(target -> !target.isPrimary())
                                        .map(Target::intendedPrimary)
                                        .toList(),
                                false);
                case Failure.QuorumNotMet notMet -> Coverage.despite(notMet, false);
                case Failure _ -> Coverage.PARTIAL;
            };
        }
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
                ListRoute.addCoverageHeader(exchange, deleter.coverage());
                ListRoute.addCoverageFields(document, deleter.coverage());
                exchange.sendJson(200, document);
            }
        }
    }
}
