package coterie.features.feed;

import coterie.cluster.api.Failure;
import coterie.cluster.api.FeedOutcome;
import coterie.storage.scan.ChangeScan;
import java.util.function.Consumer;

/** Lets the feed consumers on one shard share the read of an index row. */
public final class SharedEventReader implements EventReader {
    private final EventReader reader;
    private final SharedReads<ChangeScan.Entry, Object> reads = new SharedReads<>();

    public SharedEventReader(EventReader reader) {
        this.reader = reader;
    }

    @Override
    public void read(
            ChangeScan.Entry row,
            long timeoutNanos,
            Consumer<FeedOutcome.Event> onEvent,
            Consumer<Failure> onFailure) {
        reads.read(
                new ChangeScan.Entry(0, row.key(), row.stamp(), row.context()),
                timeoutNanos,
                listener -> reader.read(row, timeoutNanos, listener::accept, listener::accept),
                (result, _) -> {
                    if (result instanceof FeedOutcome.Event event) {
                        onEvent.accept(event);
                    } else {
                        onFailure.accept((Failure) result);
                    }
                });
    }
}
