package coterie.http.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.advice.Advice;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.api.BucketProperties;
import coterie.replication.membership.ClusterView;
import coterie.text.Quantities;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Parses the query parameters of {@code /v1/advice}. */
final class AdviceQuery {

    private static final Duration MAX_READ_DELAY = Duration.ofMinutes(1);
    private static final Pattern DECIMAL = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,9})?");

    private AdviceQuery() {}

    static Advice.Goal parseGoal(RequestTarget target, ClusterView cluster) {
        Map<String, byte[]> parameters =
                target.parseAllowedParameters(Set.of("n", "after", "fresh", "reads"));
        return new Advice.Goal(
                ClusterRoutes.parseN(cluster, parameters.get("n"), BucketProperties.DEFAULT),
                parseReadDelayMillis(text(parameters, "after", "0ms")),
                parsePercent("fresh", text(parameters, "fresh", "99")),
                parsePercent("reads", text(parameters, "reads", "50")));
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
