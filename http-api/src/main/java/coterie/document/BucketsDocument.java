package coterie.document;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code /v1/buckets}: the buckets of the cluster. */
public record BucketsDocument(List<Bucket> buckets, boolean complete) {

    /**
     * The ordinary or the strong keys of a bucket.
     *
     * @param properties null for strong keys; a map, so that an export keeps properties that only a
     *     newer node knows
     */
    public record Bucket(String name, boolean strong, @Nullable Map<String, Object> properties) {

        public @Nullable Object property(String property) {
            return properties == null ? null : properties.get(property);
        }
    }
}
