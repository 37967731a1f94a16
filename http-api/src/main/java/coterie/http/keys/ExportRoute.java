package coterie.http.keys;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.Subrequests;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Json;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.RequestTarget;
import coterie.http.usage.Use;
import coterie.ring.Key;
import coterie.storage.memory.Reservation;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code GET /v1/kv-export/{bucket}}: one page of ordinary keys with their values. The
 * listing brings the small values on which all replicas agree. The other keys are read as fast as
 * the client takes the response.
 */
public record ExportRoute(
        KeyOperations keys, ListRoute listRoute, AdmissionControl admission, ReadinessGate gate) {

    private static final Set<String> PARAMETERS = Set.of("prefix", "after", "limit");

    public void get(HttpExchange exchange, RequestTarget target) {
        String bucket = KeyPath.bucket(target.path());
        RequestHeaders options = keys.parseOptions(exchange, bucket, RequestKind.LISTING);
        ListRequest request =
                listRoute
                        .parseListRequest(
                                target.parseAllowedParameters(PARAMETERS), bucket, options)
                        .forExport();
        exchange.telemetry()
                .setUse(options.applyTo(Use.of(Space.ORDINARY, bucket, Kind.SCAN), keys.cluster()));
        Page page = new Page(this, exchange, request, options);
        admission.admit(
                exchange,
                options.timeoutNanos(),
                null,
                nanos -> keys.store().list(request.withTimeout(nanos), page::onListed));
    }

    private static final class Page {

        private final ExportRoute route;
        private final HttpExchange exchange;
        private final ListRequest request;
        private final RequestHeaders options;
        private final Reservation memory;
        private @Nullable Subrequests<KeyResult> reads;

        Page(
                ExportRoute route,
                HttpExchange exchange,
                ListRequest request,
                RequestHeaders options) {
            this.route = route;
            this.exchange = exchange;
            this.request = request;
            this.options = options;
            this.memory = exchange.newReservation();
        }

        /** Any thread may call it. */
        void onListed(ListOutcome outcome) {
            switch (outcome) {
                case ListOutcome.Listed listed when memory.tryAdd(listed.heapBytes()) ->
                        exchange.runOnEventLoop(() -> send(listed));
                case ListOutcome.Listed _ -> onListed(Failure.Overloaded.OVERLOADED);
                case Failure failure ->
                        exchange.runOnEventLoop(
                                () -> exchange.sendProblem(FailureMapper.problem(failure, false)));
            }
        }

        private void send(ListOutcome.Listed listed) {
            Map<String, Object> head = new LinkedHashMap<>(Map.of("count", listed.keys().size()));
            ListRoute.describePage(head, listed);
            ListRoute.addCoverageHeader(exchange, listed.coverage());
            exchange.telemetry().addWork(ListRoute.LISTING_WORK + listed.keys().size());
            BatchResponse lines =
                    new BatchResponse(exchange, true, this::resume, memory::releaseAll);
            reads =
                    new Subrequests<>(
                            exchange,
                            route.admission(),
                            route.gate(),
                            options.timeoutNanos(),
                            IntStream.range(0, listed.keys().size())
                                    .mapToObj(index -> read(listed, index))
                                    .iterator(),
                            lines);
            lines.beginExport(Json.bytes(head));
            resume();
        }

        private void resume() {
            Objects.requireNonNull(reads).resume();
        }

        private BatchRun.Item read(ListOutcome.Listed listed, int index) {
            Key key = Key.of(request.bucket(), listed.keys().get(index));
            ReadOutcome.Read value = listed.values().isEmpty() ? null : listed.values().get(index);
            KeyOperations keys = route.keys();
            return new BatchRun.Item(
                    key,
                    ApiOperation.GET,
                    keys.use(key, Kind.READ, options),
                    (nanos, listener) -> {
                        Consumer<ReadOutcome> respond =
                                outcome -> listener.accept(keys.result(key, options, outcome));
                        if (value != null) {
                            respond.accept(value);
                        } else {
                            keys.store()
                                    .exportKey(
                                            new GetRequest(
                                                    key,
                                                    null,
                                                    request.n(),
                                                    request.r(),
                                                    request.kind(),
                                                    nanos),
                                            respond);
                        }
                    });
        }
    }
}
