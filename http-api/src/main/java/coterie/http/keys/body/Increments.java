package coterie.http.keys.body;

import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.register.Count;
import coterie.cluster.register.Increment;
import coterie.http.protocol.Json;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.Key;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The JSON of a strong key's increment and of its results, alone or in a transaction. */
public final class Increments {

    public static final int MAX_BODY_BYTES = 4_096;

    static final List<String> FIELDS = List.of("increment", "minimum", "maximum");

    private Increments() {}

    /** Members of 0.10 can neither propose an increment nor store its result. */
    public static void requireSupport(ClusterView cluster) {
        if (!cluster.metadata().supports(ClusterVersion.V0_11)) {
            throw RequestRejectedException.badRequest(
                    "an increment of a strong key needs cluster version 0.11: finalize the upgrade");
        }
    }

    /** Parses a JSON object with the {@link #FIELDS}. */
    public static Increment parse(byte[] json) {
        JsonNode document = Json.parseObject(json);
        Json.requireOnlyFields(document, FIELDS);
        long amount = integer(document, "increment");
        long minimum = document.has("minimum") ? integer(document, "minimum") : Long.MIN_VALUE;
        long maximum = document.has("maximum") ? integer(document, "maximum") : Long.MAX_VALUE;
        if (minimum > maximum) {
            throw RequestRejectedException.badRequest(
                    "minimum is " + minimum + ", which is above the maximum of " + maximum);
        }
        return new Increment(amount, minimum, maximum);
    }

    private static long integer(JsonNode document, String name) {
        JsonNode value = document.get(name);
        if (value == null || !value.isIntegralNumber() || !value.canConvertToLong()) {
            throw Json.invalidField(name, value, "a signed 64-bit integer");
        }
        return value.longValue();
    }

    /** The results of a transaction's increments, like the entries of a snapshot. */
    public static List<Map<String, Object>> documents(Map<Key, Count> counts) {
        List<Map<String, Object>> documents = new ArrayList<>();
        counts.forEach((key, count) -> {
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("bucket", key.bucket());
            document.put("key", PercentEncoding.encode(key.bytes()));
            document.put("json", count.value());
            if (count.expiresAtMillis() != Value.NEVER) {
                document.put("expiresAt", Json.formatTime(count.expiresAtMillis()));
            }
            documents.add(document);
        });
        return documents;
    }

    /**
     * The problem for an increment that has changed nothing.
     *
     * @param current null if the key holds no integer
     */
    public static Problem problem(Key key, Increment increment, @Nullable Count current) {
        if (current == null) {
            return Problem.of(
                    ProblemCode.CONFLICT,
                    "the value under '"
                            + key
                            + "' is not a signed 64-bit integer in decimal digits");
        }
        BigInteger sum = increment.sum(current.value());
        String limit =
                sum.compareTo(BigInteger.valueOf(increment.minimum())) < 0
                        ? "below the minimum of " + increment.minimum()
                        : "above the maximum of " + increment.maximum();
        return Problem.of(
                        ProblemCode.OUT_OF_RANGE,
                        "'%s' is %s, and %s would be %s"
                                .formatted(key, current.value(), sum, limit))
                .with("value", current.value());
    }
}
