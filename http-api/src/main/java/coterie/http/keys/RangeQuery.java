package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.http.edge.Numbers;
import coterie.http.edge.RequestRejectedException;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.KeyRange;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Parses the query parameters of a range read, which is a listing with {@code values=true}. */
final class RangeQuery {

    private static final List<String> RANGE_ONLY_PARAMETERS =
            List.of("from", "before", "partition", "reverse");

    private RangeQuery() {}

    /**
     * The selected range, or null for a plain listing.
     *
     * @throws RequestRejectedException naming the parameter that is wrong
     */
    static @Nullable KeyRange parse(
            String bucket, Map<String, byte[]> parameters, Partitioner partitioner) {
        if (!parseBooleanParameter(parameters, "values")) {
            for (String name : RANGE_ONLY_PARAMETERS) {
                if (parameters.containsKey(name)) {
                    throw invalidParameter(name + " requires values=true");
                }
            }
            return null;
        }
        byte[] prefix =
                Objects.requireNonNullElse(
                        ListRoute.parseKeyParameter(parameters, "prefix"), new byte[0]);
        byte[] from = ListRoute.parseKeyParameter(parameters, "from");
        byte[] after = ListRoute.parseKeyParameter(parameters, "after");
        if (from != null && after != null) {
            throw invalidParameter("from cannot be combined with after");
        }
        return new KeyRange(
                bucket,
                partition(bucket, prefix, parameters.get("partition"), partitioner),
                prefix,
                after == null ? from : KeyRange.successor(after),
                ListRoute.parseKeyParameter(parameters, "before"),
                parseBooleanParameter(parameters, "reverse"));
    }

    private static PartitionId partition(
            String bucket, byte[] prefix, byte @Nullable [] value, Partitioner partitioner) {
        if (value == null) {
            if (!Key.isWithinOneCollection(bucket, prefix)) {
                throw invalidParameter(
                        "values requires a partition, or a collection: a prefix with a '/'"
                                + " in a bucket whose name ends in '@'");
            }
            return partitioner.of(Key.of(bucket, prefix));
        }
        String text = new String(value, UTF_8);
        int number = Numbers.parseNonNegative(text);
        if (number < 0 || number >= partitioner.partitions()) {
            throw invalidParameter(
                    "partition is '"
                            + text
                            + "', but must be a number from 0 to "
                            + (partitioner.partitions() - 1));
        }
        return PartitionId.of(number);
    }

    static boolean parseBooleanParameter(Map<String, byte[]> parameters, String name) {
        byte[] value = parameters.get(name);
        String text = value == null ? "false" : new String(value, UTF_8);
        if (!text.equals("true") && !text.equals("false")) {
            throw invalidParameter(name + " is '" + text + "', but must be true or false");
        }
        return text.equals("true");
    }

    private static RequestRejectedException invalidParameter(String detail) {
        return RequestRejectedException.badRequest("query parameter " + detail);
    }
}
