package coterie.advice;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.features.outage.Outage;
import coterie.features.outage.SurvivedFailures;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The failures that a setting of N, R and W tolerates.
 *
 * @param survived with a strict quorum, by which all settings are compared
 */
public record FaultTolerance(int n, int r, int w, SurvivedFailures survived) {

    static FaultTolerance of(Outage healthy, int n, int r, int w) {
        return new FaultTolerance(
                n, r, w, SurvivedFailures.of(healthy, n, r, w, Quorum.Kind.STRICT));
    }

    public static FaultTolerance of(Outage healthy, BucketProperties bucket) {
        int n = Math.min(bucket.n(), healthy.ring().nonStandbyCount());
        return of(healthy, n, bucket.r().cappedAt(n).resolve(n), bucket.w().cappedAt(n).resolve(n));
    }

    /**
     * Returns a warning about the first setting in use that tolerates more failures than this one,
     * or null if there is none.
     */
    @Nullable String warning(List<FaultTolerance> settingsInUse) {
        return settingsInUse.stream()
                .map(this::warningAgainst)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private @Nullable String warningAgainst(FaultTolerance current) {
        List<String> drawbacks = new ArrayList<>();
        if (survived.reads() < current.survived.reads()) {
            drawbacks.add("reads can fail with " + tooMany(survived.reads(), r) + " down");
        }
        if (survived.writes() < current.survived.writes()) {
            drawbacks.add("writes can fail with " + tooMany(survived.writes(), w) + " down");
        }
        if (w < current.w) {
            drawbacks.add("an acknowledged write can be lost with " + pluralize(w, "disk"));
        }
        return drawbacks.isEmpty()
                ? null
                : "it tolerates fewer failures than the current N=%s R=%s W=%s: %s"
                        .formatted(
                                current.n, current.r, current.w, String.join(", and ", drawbacks));
    }

    /** A strict quorum ends with its replicas, unless it loses the voters' majority first. */
    private String tooMany(int survivedFailures, int required) {
        return pluralize(
                survivedFailures + 1, survivedFailures == n - required ? "replica" : "node");
    }

    private static String pluralize(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
