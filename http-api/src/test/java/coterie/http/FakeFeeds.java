package coterie.http;

import coterie.cluster.api.ChangeFeeds;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.ring.Key;
import coterie.storage.row.Stamp;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fake change feeds that queue the listeners of page requests and watches, so that a test can
 * invoke them.
 */
public final class FakeFeeds implements ChangeFeeds {
    public final BlockingQueue<Consumer<FeedOutcome>> pageListeners = new LinkedBlockingQueue<>();
    public final BlockingQueue<Runnable> watchListeners = new LinkedBlockingQueue<>();
    public final Semaphore cancellations = new Semaphore(0);

    /** If set, the response to each request for a page. */
    public volatile @Nullable FeedOutcome outcome = FeedOutcome.Rejection.NO_FEED;

    @Override
    public Runnable changes(FeedRequest request, Consumer<FeedOutcome> listener) {
        FeedOutcome fixedOutcome = outcome;
        if (fixedOutcome == null) {
            pageListeners.add(listener);
        } else {
            listener.accept(fixedOutcome);
        }
        return cancellations::release;
    }

    @Override
    public int shardCount() {
        return 1;
    }

    @Override
    public Runnable watch(
            Key key,
            boolean isStrong,
            @Nullable Stamp knownStamp,
            long waitNanos,
            Runnable onChange) {
        watchListeners.add(onChange);
        return cancellations::release;
    }
}
