package coterie.http.keys;

import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.scan.KeyRange;
import java.util.List;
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
            String bucket, QueryParameters parameters, Partitioner partitioner) {
        if (!parameters.flag("values")) {
            for (String name : RANGE_ONLY_PARAMETERS) {
                if (parameters.has(name)) {
                    throw invalidParameter(name + " requires values=true");
                }
            }
            return null;
        }
        byte[] prefix = ListRoute.parsePrefix(parameters);
        byte[] from = parseBound(parameters, "from", bucket);
        byte[] after = parseBound(parameters, "after", bucket);
        if (from != null && after != null) {
            throw invalidParameter("from cannot be combined with after");
        }
        return new KeyRange(
                bucket,
                partition(bucket, prefix, parameters, partitioner),
                prefix,
                after == null ? from : KeyRange.successor(after),
                parseBound(parameters, "before", bucket),
                parameters.flag("reverse"));
    }

    /**
     * Parses a bound of a range read or listing. If the prefix names a collection, a bound outside
     * it would select all keys or none, so it is probably only the end of a key.
     */
    static byte @Nullable [] parseBound(QueryParameters parameters, String name, String bucket) {
        byte[] bound = ListRoute.parseKeyParameter(parameters, name);
        byte[] prefix = ListRoute.parsePrefix(parameters);
        // A client may begin with an empty cursor.
        if (bound == null
                || (bound.length == 0 && !name.equals("before"))
                || !Key.isWithinOneCollection(bucket, prefix)) {
            return bound;
        }
        String prefixText = PercentEncoding.encode(prefix);
        String collection = prefixText.substring(0, prefixText.indexOf('/') + 1);
        String boundText = PercentEncoding.encode(bound);
        if (!boundText.startsWith(collection)) {
            throw invalidParameter(
                    "%s is '%s', but with the prefix '%s' it must be a whole key that begins with '%s'"
                            .formatted(name, boundText, prefixText, collection));
        }
        return bound;
    }

    private static PartitionId partition(
            String bucket, byte[] prefix, QueryParameters parameters, Partitioner partitioner) {
        if (!parameters.has("partition")) {
            if (!Key.isWithinOneCollection(bucket, prefix)) {
                throw invalidParameter(
                        "values requires a partition, or a collection: a prefix with a '/'"
                                + " in a bucket whose name ends in '@'");
            }
            return partitioner.of(Key.of(bucket, prefix));
        }
        return PartitionId.of(parameters.number("partition", 0, partitioner.partitions() - 1, 0));
    }

    private static RequestRejectedException invalidParameter(String detail) {
        return RequestRejectedException.badRequest("query parameter " + detail);
    }
}
