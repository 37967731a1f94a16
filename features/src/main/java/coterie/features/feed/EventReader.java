package coterie.features.feed;

import coterie.cluster.api.Failure;
import coterie.cluster.api.FeedOutcome;
import coterie.storage.scan.ChangeScan;
import java.util.function.Consumer;

/**
 * Reads the current state of a key that a change index lists. The read runs on the shard that owns
 * the key.
 */
@FunctionalInterface
public interface EventReader {
    /**
     * Reads a state that a majority stores, and that is at least as new as the index row. Exactly
     * one listener is called, in a later task of the calling shard.
     */
    void read(
            ChangeScan.Entry row,
            long timeoutNanos,
            Consumer<FeedOutcome.Event> onEvent,
            Consumer<Failure> onFailure);
}
