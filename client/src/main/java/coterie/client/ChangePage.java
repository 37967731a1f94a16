package coterie.client;

import java.util.List;

/**
 * One page of a change feed. Process the events before you store the cursor.
 *
 * @param events the current states of changed keys; a deleted key has no value
 * @param cursor where the next page begins, on any node
 * @param caughtUp whether the consumer now has every write that a majority had
 */
public record ChangePage<T>(List<Versioned<T>> events, String cursor, boolean caughtUp) {
    /** The cursor for all keys, and then their changes. */
    public static final String START = "start";

    /** The cursor for the writes that begin after the first page. */
    public static final String NOW = "now";
}
