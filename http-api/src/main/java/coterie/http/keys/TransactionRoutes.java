package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Json;
import coterie.http.edge.PercentEncoding;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.RequestFilter;
import coterie.http.edge.RequestMeter;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.api.Failure;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.Grant;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.FencingToken;
import coterie.ring.Key;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Handles {@code /v1/transactions/{id}} and {@code /v1/snapshot}: atomic writes and reads of
 * several strong keys.
 */
public record TransactionRoutes(
        StrongKeys keys,
        ClusterView cluster,
        RequestMeter meter,
        StrongAdmission admission,
        int maxValueBytes) {

    private static final String PREFIX = "/v1/transactions/";

    public void transact(HttpExchange exchange, RequestTarget target) {
        String id = id(target.path());
        long timeoutNanos = timeoutNanos(exchange, target);
        FencingToken fence = StrongHeaders.fence(exchange.headers());
        BodyReader.hold(
                exchange,
                TransactionRequest.MAX_DOCUMENT_BYTES,
                (bytes, body) -> {
                    TransactionRequest request =
                            new TransactionRequest(
                                    id,
                                    KeysBody.parts(
                                            bytes,
                                            maxValueBytes,
                                            (expiry, bucket) -> expiry.resolve(cluster, bucket)),
                                    fence,
                                    timeoutNanos);
                    // A key that is only checked is held, too, which keeps its writers waiting.
                    request.parts()
                            .forEach(part ->
                                    RequestFilter.require(
                                            exchange, Grant.Role.WRITE, part.key().bucket()));
                    Consumer<TransactionOutcome> ended =
                            outcome -> {
                                body.release();
                                exchange.onLoop(() -> answer(exchange, request, outcome));
                            };
                    admission.enter(
                            exchange,
                            timeoutNanos,
                            body,
                            fence,
                            ended::accept,
                            left -> keys.transact(request.within(left), ended));
                });
    }

    private static String id(String path) {
        String id =
                new String(
                        PercentEncoding.decodeTarget(
                                path, PREFIX.length(), path.length(), "the id"),
                        UTF_8);
        if (!Key.isName(id)) {
            throw RequestRejectedException.badRequest(
                    "the id is '"
                            + id
                            + "', but must be 1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of A-Za-z0-9._-");
        }
        return id;
    }

    private static long timeoutNanos(HttpExchange exchange, RequestTarget target) {
        target.parameters(Set.of());
        StrongHeaders.rejectThoseOfOneKey(exchange.headers());
        return HeaderValues.timeoutNanos(exchange.headers());
    }

    private void answer(
            HttpExchange exchange, TransactionRequest request, TransactionOutcome outcome) {
        if (exchange.isOver()) {
            exchange.abandon();
            return;
        }
        switch (outcome) {
            case TransactionOutcome.Committed committed ->
                    exchange.json(200, Map.of("version", committed.version().toString()));
            case TransactionOutcome.Refused(Key key, StrongOutcome.ConditionFailed failed) ->
                    exchange.problem(
                            StrongHeaders.failedCondition(
                                            condition(request, key), key, failed.present())
                                    .about(key));
            case TransactionOutcome.Refused(Key key, StrongOutcome.Fenced fenced) ->
                    exchange.problem(
                            StrongHeaders.fenced(exchange.headers(), key, fenced.by()).about(key));
            case StrongOutcome.IdInUse _ ->
                    exchange.problem(
                            Problem.of(
                                    ProblemCode.ID_IN_USE,
                                    "a transaction with other keys, conditions or values has"
                                            + " already used the id '"
                                            + request.id()
                                            + "'"));
            case Failure failure -> {
                meter.writeFailed(failure);
                exchange.problem(
                        FailureMapper.problem(failure, true)
                                .advising(
                                        "an earlier attempt may have taken effect, so send the same"
                                                + " request again, to any node")
                                .with("outcome", "unknown"));
            }
        }
    }

    private static String condition(TransactionRequest request, Key key) {
        for (TransactionRequest.Part part : request.parts()) {
            if (part.key().equals(key)
                    && part.condition() instanceof Condition.Unchanged unchanged) {
                return "ifVersion is " + unchanged.since();
            }
        }
        return "ifAbsent is true";
    }

    public void snapshot(HttpExchange exchange, RequestTarget target) {
        long timeoutNanos = timeoutNanos(exchange, target);
        StrongHeaders.rejectFence(exchange.headers());
        BodyReader.read(
                exchange,
                TransactionRequest.MAX_DOCUMENT_BYTES,
                body -> {
                    List<Key> named = KeysBody.keys(body);
                    named.forEach(
                            key -> RequestFilter.require(exchange, Grant.Role.READ, key.bucket()));
                    Consumer<SnapshotOutcome> ended =
                            outcome -> exchange.onLoop(() -> answer(exchange, named, outcome));
                    admission.enter(
                            exchange,
                            timeoutNanos,
                            null,
                            null,
                            ended::accept,
                            left -> keys.snapshot(named, left, ended));
                });
    }

    private static void answer(HttpExchange exchange, List<Key> named, SnapshotOutcome outcome) {
        if (exchange.isOver()) {
            exchange.abandon();
            return;
        }
        switch (outcome) {
            case SnapshotOutcome.Taken taken ->
                    exchange.end(
                            200, Json.CONTENT_TYPE, ObjectDocument.toJson(named, taken.values()));
            case SnapshotOutcome.TooLarge _ ->
                    exchange.problem(
                            KeysBody.tooLarge(
                                    "the values of these keys", SnapshotOutcome.MAX_BYTES));
            case Failure failure -> exchange.problem(FailureMapper.problem(failure, false));
        }
    }
}
