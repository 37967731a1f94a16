package coterie.client.internal;

import java.time.Duration;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Tracks a paged delete: the next page, the deleted keys and the retries left. Not thread-safe. */
public final class DeleteCursor {

    /** The value of a node's {@code Retry-After}. */
    public static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    private final String firstTarget;
    private final UnaryOperator<String> escape;
    private final int maxAttempts;
    private @Nullable String after;
    private long deletedCount;
    private int consecutiveFailures;

    /**
     * @param path the bucket's path
     * @param prefix null to delete all keys
     * @param escape escapes a query parameter
     * @param maxAttempts the limit on consecutive attempts that fail without deleting a key
     */
    public DeleteCursor(
            String path, @Nullable String prefix, UnaryOperator<String> escape, int maxAttempts) {
        this.firstTarget =
                path + (prefix == null ? "?all=true" : "?prefix=" + escape.apply(prefix));
        this.escape = escape;
        this.maxAttempts = maxAttempts;
    }

    /** The path and query of the next request. */
    public String target() {
        return after == null ? firstTarget : firstTarget + "&after=" + escape.apply(after);
    }

    public long deletedCount() {
        return deletedCount;
    }

    /** Records a successful page, and returns whether another one follows. */
    public boolean advance(JsonNode page) {
        deletedCount += page.path("deleted").asLong();
        consecutiveFailures = 0;
        after = page.path("next").stringValue(null);
        return after != null;
    }

    /** Records a failed page, which may have deleted keys. Returns whether an attempt is left. */
    public boolean recordFailure(JsonNode problem) {
        long count = problem.path("deleted").asLong();
        deletedCount += count;
        consecutiveFailures = count > 0 ? 0 : consecutiveFailures + 1;
        return consecutiveFailures < maxAttempts;
    }
}
