package coterie.client;

import java.util.List;

/**
 * One page of a change feed. Process the events before you store the cursor.
 *
 * @param events the current states of changed keys; a deleted key has no value
 * @param cursor the position of the next page, valid on any node
 * @param caughtUp whether the consumer has now received every write that a majority of the replicas
 *     had stored
 */
public record ChangePage<T>(List<Versioned<T>> events, String cursor, boolean caughtUp) {
    /** The cursor of a feed that first returns all existing keys, and then their changes. */
    public static final String START = "start";

    /**
     * The cursor of a feed that skips existing keys, and returns the writes that begin after its
     * first page.
     */
    public static final String NOW = "now";
}
