package coterie.client;

import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * Selects the keys of a range read. Ranges are immutable, and their bounds are full keys, including
 * the prefix.
 *
 * <pre>{@code orders.range(Range.prefix("ann/").reverse().limit(20)); }</pre>
 */
public final class Range {

    private static final Range ALL = new Range(Map.of("values", "true"));

    private static final int MAX_LIMIT = 1_000;

    private final Map<String, String> parameters;

    private Range(Map<String, String> parameters) {
        this.parameters = parameters;
    }

    /** Selects the keys with this prefix, which begins with a collection and its {@code /}. */
    public static Range prefix(String prefix) {
        return ALL.with("prefix", KeyText.escape(prefix));
    }

    /** Selects the keys in one partition, counted from 0. The bucket needs no collections. */
    public static Range partition(int partition) {
        return ALL.with("partition", Integer.toString(partition));
    }

    /** Sets an inclusive lower bound. */
    public Range from(String key) {
        return with("from", KeyText.escape(key));
    }

    /** Sets an exclusive lower bound. */
    public Range after(String key) {
        return with("after", KeyText.escape(key));
    }

    /** Sets an exclusive upper bound. */
    public Range before(String key) {
        return with("before", KeyText.escape(key));
    }

    /** Reads the highest key first. */
    public Range reverse() {
        return with("reverse", "true");
    }

    /** Sets the maximum number of keys of a page, from 1 to 1,000. The default is 100. */
    public Range limit(int keys) {
        return with("limit", Options.formatCount("limit", keys, MAX_LIMIT));
    }

    /**
     * Returns the rest of the range after a page's {@code next} key, which the node has already
     * escaped.
     */
    Range remainderAfter(String next) {
        return with(parameters.containsKey("reverse") ? "before" : "after", next);
    }

    private Range with(String name, String value) {
        Map<String, String> updated = new TreeMap<>(parameters);
        if (name.equals("from") || name.equals("after")) {
            updated.remove("from");
            updated.remove("after");
        }
        updated.put(name, Request.escape(value));
        return new Range(updated);
    }

    Request request(String path) {
        return Request.of("GET", path + "?" + this);
    }

    @Override
    public String toString() {
        StringJoiner query = new StringJoiner("&");
        parameters.forEach((name, value) -> query.add(name + "=" + value));
        return query.toString();
    }
}
