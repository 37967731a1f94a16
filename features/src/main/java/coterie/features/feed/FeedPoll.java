package coterie.features.feed;

import coterie.cluster.api.Failure;
import coterie.cluster.api.FeedCursor;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.JobQueue;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.ShardContext;
import coterie.storage.scan.ChangeScan;
import coterie.storage.version.Value;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client's long poll for a page of a feed. It repeats a {@link FeedPass} until there are events
 * or the wait time ends.
 */
public final class FeedPoll extends Operation<FeedOutcome> {
    /**
     * The maximum time between passes. Polling finds the changes on shards that have no pending
     * wait request.
     */
    private static final int CAUGHT_UP_POLL_MILLIS = 5_000;

    /** The maximum time between passes while shards are unavailable or still being indexed. */
    private static final int BEHIND_POLL_MILLIS = 500;

    /** One write can wake thousands of polls, whose passes would crowd out all other requests. */
    private static final int MAX_WOKEN_PASSES = 128;

    private final JobQueue<FeedPoll, FeedPoll> wokenPolls;
    private final EventReader reader;
    private FeedRequest request;
    private @Nullable FeedPass pass;
    private @Nullable Consumer<FeedPoll> onTurnEnded;

    /** Creates the queue that the polls of one shard share. */
    public static JobQueue<FeedPoll, FeedPoll> newQueue(ShardContext shard) {
        return new JobQueue<>(
                shard.environment(), MAX_WOKEN_PASSES, FeedPoll::startTurn, (_, _) -> {});
    }

    /** May be called on any thread. */
    public FeedPoll(
            ShardContext shard,
            JobQueue<FeedPoll, FeedPoll> wokenPolls,
            FeedRequest request,
            EventReader reader,
            Consumer<FeedOutcome> listener) {
        super(shard, request.waitNanos(), listener);
        this.request = request;
        this.reader = reader;
        this.wokenPolls = wokenPolls;
    }

    public void start() {
        if (shard().rings().bucketProperties(request.filter().bucket()).feedId() == 0) {
            finish(FeedOutcome.Rejection.NO_FEED);
        } else {
            shard().awaitStrongReplicaCount(request.timeoutNanos(), this::finish, _ -> startPass());
        }
    }

    public void cancel() {
        endWithoutResult();
        if (pass != null) {
            pass.cancel();
        }
    }

    private void wake() {
        abandonRequests();
        wokenPolls.add(this);
    }

    private void startTurn(Consumer<FeedPoll> onEnded) {
        onTurnEnded = onEnded;
        if (hasEnded()) {
            endTurn();
        } else {
            startPass();
        }
    }

    private void endTurn() {
        Consumer<FeedPoll> onEnded = onTurnEnded;
        onTurnEnded = null;
        if (onEnded != null) {
            onEnded.accept(this);
        }
    }

    @Override
    protected void onEnded() {
        endTurn();
    }

    private void startPass() {
        BucketProperties bucket = shard().rings().bucketProperties(request.filter().bucket());
        long nowMillis = shard().clusterClock().trustedMillisOrRequestGrant();
        FeedCursor since = request.since();
        FeedCursor cursor =
                since != null
                        ? since
                        : new FeedCursor(
                                bucket.feedId(), nowMillis, new TreeMap<>(), new TreeMap<>());
        if (bucket.feedId() == 0) {
            finish(FeedOutcome.Rejection.NO_FEED);
        } else if (!shard().mayServeStrict()) {
            finish(shard().noLease());
        } else if (nowMillis == Value.NO_TIME) {
            finish(
                    new Failure.NotReady(
                            "a change feed needs cluster time, which this node has not received yet"));
        } else if (cursor.feedId() != bucket.feedId()) {
            finish(FeedOutcome.Rejection.OTHER_FEED);
        } else if (cursor.caughtUpAtMillis() < bucket.oldestCursorAt(nowMillis)) {
            finish(FeedOutcome.Rejection.TOO_OLD);
        } else if (!hasEnded()) {
            pass = new FeedPass(shard(), request, cursor, reader, this::onPassFinished);
            pass.start();
        }
    }

    private void onPassFinished(FeedOutcome outcome) {
        boolean isAtEnd = Objects.requireNonNull(pass).isAtEnd();
        // The poll may wait for long, and the pass holds its rows and values.
        pass = null;
        endTurn();
        if (outcome instanceof FeedOutcome.Events page
                && page.events().isEmpty()
                && remainingNanos() > 0) {
            request = request.after(page.cursor(), request.waitNanos());
            if (isAtEnd) {
                awaitChanges(
                        page.cursor(),
                        Math.min(
                                remainingMillis() + 1,
                                page.isCaughtUp() ? CAUGHT_UP_POLL_MILLIS : BEHIND_POLL_MILLIS));
            } else {
                schedule(0, this::startPass);
            }
        } else {
            finish(outcome);
        }
    }

    private void awaitChanges(FeedCursor cursor, int millis) {
        Environment.Timer timer = schedule(millis * 1_000_000L, this::wake);
        cursor.positions()
                .forEach((source, position) -> {
                    ChangeScan scan =
                            new ChangeScan(request.filter(), cursor.feedId(), position, 1);
                    call(
                            source.member(),
                            id ->
                                    new FeedPeerRequest.AwaitChanges(
                                            new FeedPeerRequest.Changes(
                                                    id, shard().epoch(), source.index(), scan),
                                            millis),
                            _ -> {
                                timer.cancel();
                                wake();
                            },
                            _ -> {});
                });
    }

    /** Never called, because no deadline timer is started: the last pass ends the request. */
    @Override
    protected void onDeadline() {}
}
