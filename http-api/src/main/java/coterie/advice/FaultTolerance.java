package coterie.advice;

import coterie.replication.api.BucketProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The failures that a setting of N, R and W tolerates. */
public record FaultTolerance(int n, int r, int w) {

    /** The setting of a bucket in a cluster in which {@code members} nodes store data. */
    public static FaultTolerance of(BucketProperties bucket, int members) {
        int n = Math.min(bucket.n(), members);
        return new FaultTolerance(
                n, Math.min(bucket.r().resolve(n), n), Math.min(bucket.w().resolve(n), n));
    }

    /** Whether this setting tolerates every failure that the default R and W do at the same N. */
    boolean isAsTolerantAsMajorities() {
        int majority = n / 2 + 1;
        return warningAgainst(new FaultTolerance(n, majority, majority)) == null;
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
        if (n - r < current.n - current.r) {
            drawbacks.add("reads can fail with " + pluralize(n - r + 1, "replica") + " down");
        }
        if (n - w < current.n - current.w) {
            drawbacks.add("writes can fail with " + pluralize(n - w + 1, "replica") + " down");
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

    private static String pluralize(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
