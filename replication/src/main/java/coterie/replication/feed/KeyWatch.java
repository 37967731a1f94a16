package coterie.replication.feed;

import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.FeedPeerRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.Stamp;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Waits at all primaries of a key for its stamp to change. A signal follows each stamp that is
 * learnt, so a read after the signal and the next wait leave no gap between them.
 */
public final class KeyWatch extends Operation<Void> {
    private static final long RETRY_NANOS = 2_000_000_000L;

    private final Key key;
    private final boolean isStrong;
    private final @Nullable Stamp read;
    private final Runnable signal;
    private final Set<NodeId> replicas = new TreeSet<>();
    private final Map<NodeId, Long> lastRequests = new TreeMap<>();

    /** May be called on any thread. */
    public KeyWatch(
            ShardContext shard,
            Key key,
            boolean isStrong,
            @Nullable Stamp read,
            long waitNanos,
            Runnable signal) {
        super(shard, waitNanos, _ -> {});
        this.key = key;
        this.isStrong = isStrong;
        this.read = read;
        this.signal = signal;
    }

    public void start() {
        armDeadline();
        ringChanged();
    }

    /** Repeats each request without a wait, which frees its place at the replica. */
    public void cancel() {
        if (!hasEnded()) {
            end();
            lastRequests.forEach((replica, id) -> {
                if (shard().canSendTo(replica)) {
                    shard().environment().send(replica, request(id, Stamp.NONE, 0));
                }
            });
        }
    }

    private FeedPeerRequest.Watch request(long id, @Nullable Stamp known, int waitMillis) {
        return new FeedPeerRequest.Watch(id, shard().epoch(), key, isStrong, known, waitMillis);
    }

    @Override
    protected void ringChanged() {
        List<Integer> factors = FeedSources.factors(shard(), key.bucket(), isStrong);
        for (NodeId replica :
                FeedSources.primaries(
                        shard().rings().topology(), shard().rings().partitionOf(key), factors)) {
            if (replicas.add(replica)) {
                await(replica, read);
            }
        }
    }

    private void await(NodeId replica, @Nullable Stamp known) {
        call(
                replica,
                id -> {
                    lastRequests.put(replica, id);
                    return request(id, known, remainingMillis());
                },
                reply ->
                        reply.stamps().stream()
                                .limit(1)
                                .forEach(stamp -> {
                                    signal.run();
                                    await(replica, stamp);
                                }),
                _ -> after(RETRY_NANOS, () -> await(replica, known)));
    }

    @Override
    protected void expired() {
        end();
    }
}
