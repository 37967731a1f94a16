package coterie.client;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * The consistency and timeout of requests, for {@link Coterie#with(Options)}. Options are
 * immutable. Those that are not set take the bucket's properties. Strong keys, locks and
 * transactions always use a majority, so only the timeout applies to them.
 *
 * <pre>{@code
 * Coterie careful = coterie.with(Options.DEFAULT.w(Replicas.ALL));
 * }</pre>
 */
public final class Options {

    /** Sets nothing. */
    public static final Options DEFAULT = new Options(Map.of(), true, false);

    static final String TIMEOUT_HEADER = "Coterie-Timeout-Ms";

    private static final int MAX_REPLICAS = 9;
    private static final int MAX_TIMEOUT_MILLIS = 60_000;

    private final Map<String, String> headers;
    private final boolean allowsResends;
    private final boolean failsOnPartial;

    private Options(Map<String, String> headers, boolean allowsResends, boolean failsOnPartial) {
        this.headers = headers;
        this.allowsResends = allowsResends;
        this.failsOnPartial = failsOnPartial;
    }

    /** Sets the number of replicas of each key, from 1 to 9. */
    public Options n(int replicas) {
        return with("Coterie-N", formatReplicaCount("n", replicas));
    }

    /** Sets how many replicas must respond to a read or a listing, from 1 to N. */
    public Options r(int replicas) {
        return with("Coterie-R", formatReplicaCount("r", replicas));
    }

    /** Sets how many replicas must respond to a read or a listing. */
    public Options r(Replicas replicas) {
        return with("Coterie-R", replicas.name().toLowerCase(Locale.ROOT));
    }

    /** Sets how many replicas must store a write, from 1 to N. */
    public Options w(int replicas) {
        return with("Coterie-W", formatReplicaCount("w", replicas));
    }

    /** Sets how many replicas must store a write. */
    public Options w(Replicas replicas) {
        return with("Coterie-W", replicas.name().toLowerCase(Locale.ROOT));
    }

    /**
     * Counts only a key's primaries towards R and W. With W + R &gt; N, such a read sees every
     * acknowledged write that was strict too. This is the default of a bucket.
     */
    public Options strict() {
        return with("Coterie-Quorum", "strict");
    }

    /**
     * Counts only a key's primaries in the region of the node that receives the request. Such a
     * request never waits for another region. In a cluster with one region it is {@link #strict}.
     */
    public Options local() {
        return with("Coterie-Quorum", "local");
    }

    /**
     * Counts fallback nodes too, so that writes succeed on every side of a network partition. A
     * read may then miss acknowledged writes.
     */
    public Options sloppy() {
        return with("Coterie-Quorum", "sloppy");
    }

    /**
     * Enables session consistency: each read sees everything that earlier requests with this option
     * have read or written.
     */
    public Options session() {
        return with("Coterie-Consistency", "session");
    }

    /**
     * Sets how long a node works on a request, from 1 ms to 60 s. The client waits a little longer.
     */
    public Options timeout(Duration time) {
        if (time.toMillis() < 1 || time.toMillis() > MAX_TIMEOUT_MILLIS) {
            throw new IllegalArgumentException(
                    "the timeout is " + time + ", but must be from 1 ms to 60 s");
        }
        return with(TIMEOUT_HEADER, Long.toString(time.toMillis()));
    }

    /**
     * Never resends a write of an ordinary key or a map after an unknown outcome. It fails instead,
     * with {@link CoterieException#mayHaveApplied}. A write that changed nothing is still retried.
     */
    public Options withoutResends() {
        return new Options(headers, false, failsOnPartial);
    }

    /**
     * Makes every {@linkplain Versioned#isPartial partial} write fail with the code {@code
     * partial}, including a touch and a removal from a map. The write is stored in either case. It
     * has no effect with the default quorums, whose writes are never partial.
     */
    public Options failOnPartial() {
        return new Options(headers, allowsResends, true);
    }

    private static String formatReplicaCount(String name, int replicas) {
        return formatCount(name, replicas, MAX_REPLICAS);
    }

    static String formatCount(String name, int count, int max) {
        if (count < 1 || count > max) {
            throw new IllegalArgumentException(
                    name + " is " + count + ", but must be from 1 to " + max);
        }
        return Integer.toString(count);
    }

    private Options with(String header, String value) {
        Map<String, String> updated = new LinkedHashMap<>(headers);
        updated.put(header, value);
        return new Options(updated, allowsResends, failsOnPartial);
    }

    Map<String, String> headers() {
        return headers;
    }

    boolean allowsResends() {
        return allowsResends;
    }

    boolean failsOnPartial() {
        return failsOnPartial;
    }

    @Override
    public String toString() {
        return headers
                + (allowsResends ? "" : " without resends")
                + (failsOnPartial ? " failing on partial" : "");
    }
}
