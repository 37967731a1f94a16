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

    private static final Duration MAX_AFTER = Duration.ofMinutes(1);
    private static final Pattern DECIMAL = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,9})?");

    private AdviceQuery() {}

    static Advice.Goal wish(RequestTarget target, ClusterView cluster) {
        Map<String, byte[]> given = target.parameters(Set.of("n", "after", "fresh", "reads"));
        return new Advice.Goal(
                ClusterRoutes.n(cluster, given.get("n"), BucketProperties.DEFAULT),
                afterMillis(text(given, "after", "0ms")),
                percent("fresh", text(given, "fresh", "99")),
                percent("reads", text(given, "reads", "50")));
    }

    private static String text(Map<String, byte[]> given, String name, String otherwise) {
        byte[] value = given.get(name);
        return value == null ? otherwise : new String(value, UTF_8);
    }

    private static long afterMillis(String text) {
        try {
            Duration after = Quantities.time(text);
            if (after.compareTo(MAX_AFTER) > 0) {
                throw new IllegalArgumentException("is above 60s");
            }
            return after.toMillis();
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(
                    "query parameter after '" + text + "' " + e.getMessage());
        }
    }

    private static double percent(String name, String text) {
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
