package coterie.cli.transfer.lines;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.options.CoverageWarning;
import coterie.cluster.metadata.Grant;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The bucket into which lines are imported.
 *
 * @param headers the headers of each request
 * @param keepsOtherValues whether a key that has another value than its line is left unchanged
 * @param properties the bucket's properties, once a line has needed them
 * @param warning reports the first partial read
 */
public record ImportTarget(
        ApiClient client,
        KeySpacePath space,
        String bucket,
        Map<String, String> headers,
        boolean keepsOtherValues,
        AtomicReference<@Nullable JsonNode> properties,
        CoverageWarning warning) {

    public ImportTarget(
            ApiClient client,
            KeySpacePath space,
            String bucket,
            Map<String, String> headers,
            boolean keepsOtherValues) {
        this(
                client,
                space,
                bucket,
                headers,
                keepsOtherValues,
                new AtomicReference<>(),
                new CoverageWarning("earlier values may survive"));
    }

    /** The mode of the node's import. */
    String mode() {
        return keepsOtherValues ? "if-missing" : "replace";
    }

    /** The path of a key in a variant of the key space's route, such as {@code restore}. */
    String path(KeySpacePath keys, String variant, byte[] key) {
        return keys.path(bucket, key).replaceFirst("^/v1/\\w+", "$0-" + variant);
    }

    /** Only an admin may store what exceeds the limits, as merges or lowered limits leave it. */
    boolean mayExceedLimits() {
        return client.hasRole(Grant.Role.ADMIN, bucket);
    }

    /**
     * Runs a write that exceeds the limits.
     *
     * @param obstacle why no other write will do
     */
    <T> T exceedingLimits(@Nullable String obstacle, Supplier<T> write) {
        if (!mayExceedLimits()) {
            throw new ProblemException(
                    "%s; such a key needs the role admin:%s".formatted(obstacle, bucket));
        }
        try {
            return write.get();
        } catch (ProblemException e) {
            throw e.hasCode("value-too-large")
                    ? e.withSuffix("; raise limits.value-bytes or limits.bytes on all nodes")
                    : e;
        }
    }

    void warnIfPartial(boolean isPartial) {
        if (isPartial) {
            warning.print("too few replicas responded");
        }
    }

    public boolean lastWriteWins() {
        return property("conflict").equals("last-write-wins");
    }

    boolean hasTtl() {
        return !property("ttl").isEmpty();
    }

    private String property(String name) {
        JsonNode cached = properties.get();
        if (cached == null) {
            cached = client.bucketProperties(bucket);
            properties.set(cached);
        }
        return cached.path(name).asString();
    }
}
