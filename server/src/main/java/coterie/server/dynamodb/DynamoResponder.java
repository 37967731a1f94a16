package coterie.server.dynamodb;

import coterie.dynamodb.DynamoDb;
import coterie.dynamodb.DynamoResponse;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.zip.CRC32;

/** Sends responses in DynamoDB's format, and measures them by operation. Thread-safe. */
final class DynamoResponder {

    private static final CharSequence TARGET = HttpHeaders.createOptimized("X-Amz-Target");
    private static final CharSequence REQUEST_ID = HttpHeaders.createOptimized("x-amzn-RequestId");
    private static final CharSequence CHECKSUM = HttpHeaders.createOptimized("x-amz-crc32");
    private static final CharSequence JSON =
            HttpHeaders.createOptimized("application/x-amz-json-1.0");
    private static final String ERROR_FIELD = "error";

    private record Operation(String name, Timer duration) {}

    private final Meters meters;
    private final Map<String, Operation> byTarget = new HashMap<>();

    /**
     * Shared by all unknown X-Amz-Target values, so that clients cannot create new metric label
     * values.
     */
    private final Operation unknownOperation;

    DynamoResponder(Meters meters) {
        this.meters = meters;
        this.unknownOperation = register("other");
        for (String name : DynamoDb.operations()) {
            byTarget.put("DynamoDB_20120810." + name, register(name));
        }
    }

    private Operation register(String name) {
        // An alert on a counter's increase misses the first error unless the series starts at 0.
        var _ = errorCounter(name, ErrorType.INTERNAL_SERVER_ERROR);
        Duration[] bounds =
                LongStream.of(1, 5, 25, 100, 500, 5_000)
                        .mapToObj(Duration::ofMillis)
                        .toArray(Duration[]::new);
        return new Operation(
                name,
                meters.timer(
                        "coterie.dynamodb.requests",
                        "DynamoDB responses, and the time from the request headers to the response",
                        bounds,
                        "operation",
                        name));
    }

    private Counter errorCounter(String operation, ErrorType type) {
        return meters.counter(
                "coterie.dynamodb.errors",
                "DynamoDB requests that returned an error",
                "operation",
                operation,
                "error",
                type.name().toLowerCase(Locale.ROOT).replace('_', '-'));
    }

    static String target(HttpServerRequest request) {
        return Objects.requireNonNullElse(request.getHeader(TARGET), "");
    }

    String operationName(HttpServerRequest request) {
        return byTarget.getOrDefault(target(request), unknownOperation).name();
    }

    /** A failure of authentication that is sent as the given error. */
    static Problem unauthorized(ErrorType type, String message) {
        return Problem.of(ProblemCode.UNAUTHORIZED, message).with(ERROR_FIELD, type);
    }

    void send(HttpExchange exchange, Problem problem) {
        send(
                exchange,
                DynamoResponse.of(
                        new DynamoException(typeOf(problem, exchange), problem.detail())));
    }

    void send(HttpExchange exchange, DynamoResponse response) {
        Operation operation = byTarget.getOrDefault(target(exchange.request()), unknownOperation);
        operation.duration().record(exchange.telemetry().elapsedNanos(), TimeUnit.NANOSECONDS);
        if (response.error() != null) {
            errorCounter(operation.name(), response.error()).increment();
        }
        if (response.error() == ErrorType.THROTTLING) {
            exchange.telemetry().markThrottled();
        }
        CRC32 checksum = new CRC32();
        checksum.update(response.body());
        exchange.header(REQUEST_ID, exchange.telemetry().id())
                .header(CHECKSUM, Long.toString(checksum.getValue()))
                .end(response.status(), JSON, response.body());
    }

    private static ErrorType typeOf(Problem problem, HttpExchange exchange) {
        if (problem.fields().get(ERROR_FIELD) instanceof ErrorType type) {
            return type;
        }
        return switch (problem.code()) {
            case UNAUTHORIZED ->
                    exchange.headers().contains(HttpHeaders.AUTHORIZATION)
                            ? ErrorType.UNRECOGNIZED_CLIENT
                            : ErrorType.MISSING_AUTHENTICATION_TOKEN;
            case FORBIDDEN -> ErrorType.ACCESS_DENIED;
            case OVERLOADED -> ErrorType.THROTTLING;
            case VALUE_TOO_LARGE -> ErrorType.REQUEST_TOO_LARGE;
            default ->
                    problem.code().status() < 500
                            ? ErrorType.VALIDATION
                            : ErrorType.INTERNAL_SERVER_ERROR;
        };
    }
}
