package coterie.http.keys;

import coterie.cluster.api.ImportRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.metadata.Grant;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.edge.RequestFilter;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.RestoreBody;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.ring.Key;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.Change;
import coterie.storage.version.Value;
import java.util.List;
import java.util.Set;

/** Handles {@code PUT /v1/kv-import}, which makes an ordinary key have exactly the given values. */
public record ImportRoute(KeyOperations keys, AdmissionControl admission, int maxValueBytes) {

    /** Returns whether the mode keeps other values. */
    static boolean parseMode(String mode) {
        return switch (mode) {
            case "replace" -> false;
            case "if-missing" -> true;
            default -> throw HeaderValues.invalidValue("mode", mode, "replace or if-missing");
        };
    }

    public void put(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        QueryParameters query = target.parseAllowedParameters(Set.of("mode", "force"));
        boolean keepsExisting = parseMode(query.text("mode", "replace"));
        boolean isForced = query.flag("force");
        if (isForced) {
            RequestFilter.requireRole(exchange, Grant.Role.ADMIN, key.bucket());
        }
        RequestHeaders options = KeyRoutes.parseWriteOptions(keys, exchange, key);
        ContextTokens.ClientContext context = KeyRoutes.decodeContext(key, options);
        Offload.readAndParse(
                exchange,
                RestoreBody.maxBodyBytes(maxValueBytes),
                json -> parse(key, json, isForced),
                (values, body) -> {
                    exchange.telemetry().setUse(keys.use(key, values, options));
                    admission.admit(
                            exchange,
                            options.timeoutNanos(),
                            body,
                            timeoutNanos ->
                                    keys.importKey(
                                            new ImportRequest(
                                                    key,
                                                    values,
                                                    context == null ? null : context.context(),
                                                    options.write(),
                                                    keepsExisting,
                                                    isForced,
                                                    timeoutNanos),
                                            options,
                                            result -> {
                                                BodyReader.releaseIfAny(body);
                                                exchange.runOnEventLoop(
                                                        () -> respond(exchange, result));
                                            }));
                });
    }

    private KeyWrite.Restore parse(Key key, byte[] json, boolean isForced) {
        KeyWrite.Restore restore =
                RestoreBody.parse(
                        json,
                        maxValueBytes,
                        expiry -> expiry.resolve(keys.cluster(), key.bucket()));
        if (!isForced) {
            requireWithinLimits(key, restore.values());
        }
        return restore;
    }

    /** The node checks the limits on siblings. */
    private void requireWithinLimits(Key key, List<Value> values) {
        List<Value> entries = values.stream().filter(Value::isMapEntry).toList();
        Change.WriteRejection excess = null;
        if (entries.isEmpty()) {
            values.forEach(value -> BatchRoute.requireAllowedSize(value, maxValueBytes));
        } else if (entries.size() < values.size()) {
            throw new RequestRejectedException(
                    Problem.of(
                            ProblemCode.TOO_MANY_SIBLINGS,
                            "'" + key + "' would have a map beside other siblings"));
        } else if (entries.size() > MapUpdate.MAX_ENTRIES) {
            excess = new Change.TooManySiblings(MapUpdate.MAX_ENTRIES);
        } else if (entries.stream()
                        .filter(entry -> !entry.isCounterTotal())
                        .mapToLong(Value::sizeBytes)
                        .sum()
                > maxValueBytes) {
            excess = new Change.SiblingsTooLarge(maxValueBytes);
        }
        if (excess != null) {
            throw new RequestRejectedException(FailureMapper.problem(key, excess, true));
        }
    }

    private static void respond(HttpExchange exchange, KeyResult result) {
        if (exchange.isDone()) {
            exchange.abandon();
        } else if (result.problem() != null) {
            exchange.sendProblem(result.problem());
        } else {
            result.headers().forEach(header -> exchange.header(header.getKey(), header.getValue()));
            exchange.end(result.status());
        }
    }
}
