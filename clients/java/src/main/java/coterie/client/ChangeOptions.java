package coterie.client;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Selects the events of a change feed. Options are immutable. A cursor is valid only with the
 * prefix and the part that it was made with.
 */
public final class ChangeOptions {
    /** All keys, up to 1,000 events, and no waiting. */
    public static final ChangeOptions DEFAULT =
            new ChangeOptions(
                    Map.of(),
                    Duration.ZERO,
                    (key, failure) -> {
                        throw failure;
                    });

    private static final int MAX_LIMIT = 1_000;

    private final Map<String, String> parameters;
    private final Duration wait;
    private final BiConsumer<String, RuntimeException> onUndecodable;

    private ChangeOptions(
            Map<String, String> parameters,
            Duration wait,
            BiConsumer<String, RuntimeException> onUndecodable) {
        this.parameters = parameters;
        this.wait = wait;
        this.onUndecodable = onUndecodable;
    }

    /** Selects the keys with this prefix. */
    public ChangeOptions prefix(String prefix) {
        return with("prefix", Request.escape(KeyText.escape(prefix)));
    }

    /** Selects one of several disjoint parts of the keys, counted from 1. */
    public ChangeOptions part(int part, int parts) {
        return with("part", Options.formatCount("part", part, parts) + "/" + parts);
    }

    /** Sets the maximum number of events of a page, from 1 to 1,000. */
    public ChangeOptions limit(int events) {
        return with("limit", Options.formatCount("limit", events, MAX_LIMIT));
    }

    /**
     * Sets how long to wait for a first event. The call outlasts an outage for this long, and then
     * fails with the last error. A node returns an empty page after 50 s at the latest.
     */
    public ChangeOptions waiting(Duration time) {
        if (time.isNegative()) {
            throw new IllegalArgumentException(
                    "the wait is " + time + ", but must not be negative");
        }
        return new ChangeOptions(parameters, time, onUndecodable);
    }

    /**
     * Leaves out the events whose values cannot be decoded or merged, instead of failing their
     * page.
     *
     * @param handler receives each such key and its failure before the page completes. If it
     *     throws, the page fails
     */
    public ChangeOptions onUndecodable(BiConsumer<String, RuntimeException> handler) {
        return new ChangeOptions(parameters, wait, Objects.requireNonNull(handler));
    }

    void reportUndecodable(String key, RuntimeException failure) {
        onUndecodable.accept(key, failure);
    }

    private ChangeOptions with(String name, String value) {
        Map<String, String> updated = new TreeMap<>(parameters);
        updated.put(name, value);
        return new ChangeOptions(updated, wait, onUndecodable);
    }

    Duration waitTime() {
        return wait;
    }

    /** The query parameters, in the form {@code &name=value&name=value}. */
    String query(Duration nodeWait) {
        StringBuilder query = new StringBuilder("&wait=" + nodeWait.toMillis() + "ms");
        parameters.forEach(
                (name, value) -> query.append('&').append(name).append('=').append(value));
        return query.toString();
    }
}
