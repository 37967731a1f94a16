package coterie.http;

import coterie.replication.api.ChangeFeeds;
import coterie.replication.api.FeedOutcome;
import coterie.replication.api.FeedRequest;
import coterie.ring.Key;
import coterie.storage.Stamp;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Feeds and watches that a test responds to by hand. */
public final class FakeFeeds implements ChangeFeeds {
    public final BlockingQueue<Consumer<FeedOutcome>> pages = new LinkedBlockingQueue<>();
    public final BlockingQueue<Runnable> signals = new LinkedBlockingQueue<>();
    public final Semaphore cancelled = new Semaphore(0);

    /** If set, the response to each request for a page. */
    public volatile @Nullable FeedOutcome outcome = FeedOutcome.Rejection.NO_FEED;

    @Override
    public Runnable changes(FeedRequest request, Consumer<FeedOutcome> listener) {
        FeedOutcome fixed = outcome;
        if (fixed == null) {
            pages.add(listener);
        } else {
            listener.accept(fixed);
        }
        return cancelled::release;
    }

    @Override
    public Runnable watch(
            Key key, boolean isStrong, @Nullable Stamp known, long waitNanos, Runnable signal) {
        signals.add(signal);
        return cancelled::release;
    }
}
