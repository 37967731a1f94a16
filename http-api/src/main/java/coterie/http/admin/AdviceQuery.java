package coterie.http.admin;

import coterie.advice.Advice;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.membership.ClusterView;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.ring.Key;
import coterie.text.Quantities;
import java.time.Duration;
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
        QueryParameters parameters =
                target.parseAllowedParameters(Set.of("n", "after", "fresh", "reads", "bucket"));
        String bucket =
                parameters.has("bucket")
                        ? parseBucket(parameters.text("bucket", ""), mayRead)
                        : null;
        BucketProperties properties =
                bucket == null ? cluster.metadata().defaults() : cluster.metadata().bucket(bucket);
        return new AdviceQuery(
                new Advice.Goal(
                        ClusterRoutes.parseN(cluster, parameters, properties),
                        parseReadDelayMillis(parameters.text("after", "0ms")),
                        parsePercent(parameters, "fresh", "99"),
                        parsePercent(parameters, "reads", "50")),
                bucket,
                parameters.has("after"));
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

    private static double parsePercent(
            QueryParameters parameters, String name, String defaultValue) {
        String text = parameters.text(name, defaultValue);
        if (!DECIMAL.matcher(text).matches() || Double.parseDouble(text) > 100) {
            throw parameters.invalid(name, "a percentage from 0 to 100, such as 99.9");
        }
        return Double.parseDouble(text);
    }
}
