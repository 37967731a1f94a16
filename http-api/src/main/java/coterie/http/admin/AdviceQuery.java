package coterie.http.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.advice.Advice;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.api.BucketProperties;
import coterie.replication.membership.ClusterView;
import coterie.ring.Key;
import coterie.text.Quantities;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The query parameters of {@code /v1/advice}.
 *
 * @param namesDelay whether the goal is about reads at a certain time after a write
 */
record AdviceQuery(Advice.Goal goal, @Nullable String bucket, boolean namesDelay) {

    private static final Duration MAX_READ_DELAY = Duration.ofMinutes(1);
    private static final Pattern DECIMAL = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,9})?");

    static AdviceQuery parse(RequestTarget target, ClusterView cluster, Predicate<String> mayRead) {
        Map<String, byte[]> parameters =
                target.parseAllowedParameters(Set.of("n", "after", "fresh", "reads", "bucket"));
        String bucket =
                parameters.containsKey("bucket")
                        ? parseBucket(text(parameters, "bucket", ""), mayRead)
                        : null;
        BucketProperties properties =
                bucket == null ? cluster.metadata().defaults() : cluster.metadata().bucket(bucket);
        return new AdviceQuery(
                new Advice.Goal(
                        ClusterRoutes.parseN(cluster, parameters.get("n"), properties),
                        parseReadDelayMillis(text(parameters, "after", "0ms")),
                        parsePercent("fresh", text(parameters, "fresh", "99")),
                        parsePercent("reads", text(parameters, "reads", "50"))),
                bucket,
                parameters.containsKey("after"));
    }

    private static String parseBucket(String bucket, Predicate<String> mayRead) {
        if (!Key.isClientBucket(bucket)) {
            throw RequestRejectedException.badRequest(
                    "bucket '" + bucket + "' is not " + Key.BUCKET_RULE);
        }
        if (!mayRead.test(bucket)) {
            throw new RequestRejectedException(
                    Problem.of(
                            ProblemCode.FORBIDDEN,
                            "advice for the bucket '" + bucket + "' needs the role read on it"));
        }
        return bucket;
    }

    private static String text(Map<String, byte[]> parameters, String name, String defaultValue) {
        byte[] value = parameters.get(name);
        return value == null ? defaultValue : new String(value, UTF_8);
    }

    private static long parseReadDelayMillis(String text) {
        try {
            Duration after = Quantities.parseDuration(text);
            if (after.compareTo(MAX_READ_DELAY) > 0) {
                throw new IllegalArgumentException("is above 60s");
            }
            return after.toMillis();
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(
                    "query parameter after '" + text + "' " + e.getMessage());
        }
    }

    private static double parsePercent(String name, String text) {
        if (!DECIMAL.matcher(text).matches() || Double.parseDouble(text) > 100) {
            throw RequestRejectedException.badRequest(
                    "query parameter "
                            + name
                            + " is '"
                            + text
                            + "', but must be a percentage from 0 to 100, such as 99.9");
        }
        return Double.parseDouble(text);
    }
}
