package coterie.server.dynamodb;

import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.dynamodb.DynamoDb;
import coterie.dynamodb.DynamoRequest;
import coterie.dynamodb.DynamoResponse;
import coterie.dynamodb.operation.TableUse;
import coterie.dynamodb.value.ErrorType;
import coterie.http.HttpApi;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpEdge;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.RpcApi;
import coterie.http.keys.RequestHeaders;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.usage.RequestMeter;
import coterie.http.usage.Use;
import coterie.ring.Key;
import coterie.storage.memory.HeapCost;
import coterie.telemetry.Meters;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Takes a DynamoDB request through authentication, the readiness gate and admission control. */
public final class DynamoEndpoint implements RpcApi {

    /**
     * An operation's own 5 s begin after its wait, so that must be short enough to fit the SDKs'
     * timeouts too.
     */
    private static final long ADMISSION_TIMEOUT_NANOS = Duration.ofMillis(1_250).toNanos();

    /** Without this retry delay, SDKs use up their retries long before a node has started. */
    private static final String STARTING_RETRY_MILLIS = "2000";

    private final BiConsumer<DynamoRequest, Consumer<DynamoResponse>> database;
    private final DynamoAuthentication authentication;
    private final AdmissionControl admission;
    private final RequestMeter meter;
    private final ReadinessGate gate;
    private final DynamoResponder responder;

    public DynamoEndpoint(
            BiConsumer<DynamoRequest, Consumer<DynamoResponse>> database,
            HttpEdge edge,
            HttpApi.Dependencies dependencies) {
        this(database, edge, dependencies, dependencies.gate());
    }

    DynamoEndpoint(
            BiConsumer<DynamoRequest, Consumer<DynamoResponse>> database,
            HttpEdge edge,
            HttpApi.Dependencies dependencies,
            ReadinessGate gate) {
        this.database = database;
        this.authentication =
                new DynamoAuthentication(
                        edge.routes().filter().authentication(),
                        dependencies.cluster(),
                        dependencies.access().accessKeys());
        this.admission = edge.admission();
        this.meter = edge.meter();
        this.gate = gate;
        this.responder = new DynamoResponder(new Meters(dependencies.registry()));
    }

    @Override
    public ApiOperation operation(HttpServerRequest request) {
        return switch (responder.operationName(request)) {
            case "GetItem", "BatchGetItem", "TransactGetItems", "Query", "Scan" ->
                    ApiOperation.DYNAMODB_READ;
            case "PutItem", "UpdateItem", "DeleteItem", "BatchWriteItem", "TransactWriteItems" ->
                    ApiOperation.DYNAMODB_WRITE;
            default -> ApiOperation.DYNAMODB_OTHER;
        };
    }

    @Override
    public void serve(HttpExchange exchange, String host) {
        RequestHeaders.rejectQuorumHeaders(exchange.headers(), "the DynamoDB API");
        if (exchange.headers().contains(HeaderValues.TIMEOUT_MS)) {
            throw RequestRejectedException.badRequest(
                    HeaderValues.TIMEOUT_MS + " does not apply to the DynamoDB API");
        }
        // Check readiness before authentication: a starting node may not know the token yet, and
        // SDKs retry a 500 but not an authentication error.
        gate.requireOpen(exchange);
        authentication.authenticateHeaders(
                exchange, host, unverifiedCaller -> readBody(exchange, host, unverifiedCaller));
    }

    private void readBody(
            HttpExchange exchange,
            String host,
            DynamoAuthentication.UnverifiedCaller unverifiedCaller) {
        // The database reserves what it parses.
        BodyReader.readUnparsed(
                exchange,
                DynamoDb.MAX_BODY_BYTES,
                (body, reader) ->
                        Offload.parse(
                                exchange,
                                reader,
                                body.length,
                                () -> Optional.ofNullable(unverifiedCaller.verify(body)),
                                caller -> {
                                    if (caller.isEmpty()) {
                                        reader.release();
                                        authentication.rejectWrongKey(exchange);
                                    } else {
                                        inflateAndAdmit(exchange, host, caller.get(), body, reader);
                                    }
                                }));
    }

    private void inflateAndAdmit(
            HttpExchange exchange, String host, Credential caller, byte[] body, BodyReader reader) {
        exchange.telemetry().setCaller(caller);
        Consumer<byte[]> admit =
                json -> {
                    Queue<Use> uses = new ConcurrentLinkedQueue<>();
                    DynamoRequest request =
                            new DynamoRequest(
                                    DynamoResponder.target(exchange.request()),
                                    json,
                                    host,
                                    isAnonymous(caller) ? "" : caller.name(),
                                    (role, table) -> authorize(exchange, caller, role, table),
                                    exchange.telemetry()::auditStart,
                                    new UseCollector(uses, meter));
                    exchange.telemetry().setUse(useIfShed(exchange.telemetry().operation()));
                    exchange.telemetry().setBucketOf(json);
                    admission.admit(
                            exchange,
                            ADMISSION_TIMEOUT_NANOS,
                            reader,
                            _ -> execute(exchange, request, reader, uses));
                };
        if (isGzipped(exchange)) {
            // Even a small body may inflate to the limit.
            Offload.parse(
                    exchange,
                    reader,
                    Offload.MIN_BYTES + body.length,
                    () -> reader.gunzip(body),
                    admit);
        } else {
            admit.accept(body);
        }
    }

    /** The body is parsed only after admission, so a shed request counts for no table. */
    private static @Nullable Use useIfShed(ApiOperation operation) {
        return switch (operation) {
            case DYNAMODB_READ -> Use.of(Space.TABLE, "", Kind.READ);
            case DYNAMODB_WRITE -> Use.of(Space.TABLE, "", Kind.WRITE);
            default -> null;
        };
    }

    private record UseCollector(Queue<Use> uses, RequestMeter meter) implements TableUse.Listener {
        @Override
        public void accept(TableUse use) {
            uses.add(toUse(use));
        }

        @Override
        public void onUnprocessed(Key key, ErrorType error) {
            if (error == ErrorType.THROTTLING) {
                meter.recordThrottled();
            }
            uses.stream()
                    .filter(use -> key.equals(use.key()))
                    .findAny()
                    .ifPresent(use -> {
                        uses.remove(use);
                        uses.add(use.asFailed());
                    });
        }
    }

    private static Use toUse(TableUse use) {
        Kind kind =
                switch (use.kind()) {
                    case READ -> Kind.READ;
                    case WRITE -> Kind.WRITE;
                    case PAGE -> Kind.SCAN;
                };
        Key key = use.key();
        return key == null
                ? Use.of(Space.TABLE, use.table(), kind)
                : Use.named(
                        Space.TABLE,
                        use.table(),
                        kind,
                        key,
                        use.partitionKey(),
                        use.writtenBytes());
    }

    private static boolean isGzipped(HttpExchange exchange) {
        return exchange.headers().contains(HttpHeaders.CONTENT_ENCODING, "gzip", true);
    }

    private boolean authorize(
            HttpExchange exchange, Credential caller, Grant.Role role, String table) {
        boolean isAllowed = caller.allows(role, table);
        // Rejected anonymous requests are not logged, or anybody could fill the disk.
        if (role == Grant.Role.ADMIN && (isAllowed || !isAnonymous(caller))) {
            exchange.telemetry().auditAs(responder.operationName(exchange.request()), table);
        }
        return isAllowed;
    }

    private static boolean isAnonymous(Credential caller) {
        return caller.name().equals(Credential.ANONYMOUS);
    }

    /**
     * A throttling error tells the client that nothing was applied. So after execution, only the
     * response to a read may be replaced by that error.
     */
    private void execute(
            HttpExchange exchange, DynamoRequest request, BodyReader reader, Queue<Use> uses) {
        exchange.requireResponseCapacity();
        boolean isRead = exchange.telemetry().operation() == ApiOperation.DYNAMODB_READ;
        database.accept(
                request,
                response -> {
                    reader.release();
                    exchange.runOnEventLoop(
                            isRead ? HeapCost.ofArray(response.body().length) : 0,
                            () -> {
                                if (!uses.isEmpty() || response.error() != ErrorType.THROTTLING) {
                                    exchange.telemetry().setUses(List.copyOf(uses));
                                }
                                if (isRead) {
                                    exchange.requireResponseCapacity();
                                }
                                responder.send(exchange, response);
                            });
                });
    }

    @Override
    public void reject(HttpExchange exchange, Problem problem) {
        if (problem.code() == ProblemCode.NOT_READY && !gate.isPermanentlyClosed()) {
            exchange.header("x-amz-retry-after", STARTING_RETRY_MILLIS);
        }
        responder.send(exchange, problem);
    }
}
