package coterie.replication.feed;

import coterie.replication.api.Failure;
import coterie.replication.api.FeedOutcome;
import coterie.storage.ChangeScan;
import java.util.function.Consumer;

/** Reads the state of a listed key, on whichever shard owns it. */
@FunctionalInterface
public interface EventReader {
    /**
     * Reads a state that a majority has, and that is at least the row's. Exactly one listener is
     * called, in a later task of the calling shard.
     */
    void read(
            ChangeScan.Entry row,
            long timeoutNanos,
            Consumer<FeedOutcome.Event> onEvent,
            Consumer<Failure> onFailure);
}
