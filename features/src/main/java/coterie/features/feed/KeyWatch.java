package coterie.features.feed;

import coterie.cluster.shard.Operation;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.Stamp;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Watches all primaries of a key for a change of its version stamp. The listener is called for each
 * new stamp, and the next wait starts from that stamp, so a caller that reads after each call
 * misses no change.
 */
public final class KeyWatch extends Operation<Void> {
    private static final long RETRY_NANOS = 2_000_000_000L;

    private final Key key;
    private final boolean isStrong;
    private final @Nullable Stamp initialStamp;
    private final Runnable onChange;
    private final Set<NodeId> replicas = new TreeSet<>();
    private final Map<NodeId, Long> lastRequestIds = new TreeMap<>();

    /** May be called on any thread. */
    public KeyWatch(
            ShardContext shard,
            Key key,
            boolean isStrong,
            @Nullable Stamp initialStamp,
            long waitNanos,
            Runnable onChange) {
        super(shard, waitNanos, _ -> {});
        this.key = key;
        this.isStrong = isStrong;
        this.initialStamp = initialStamp;
        this.onChange = onChange;
    }

    public void start() {
        armDeadline();
        onRingChanged();
    }

    /** Resends each request with a wait time of 0, which makes the replica remove its waiter. */
    public void cancel() {
        if (!hasEnded()) {
            endWithoutResult();
            lastRequestIds.forEach((replica, id) -> {
                if (shard().canSendTo(replica)) {
                    shard().environment().send(replica, request(id, Stamp.NONE, 0));
                }
            });
        }
    }

    private FeedPeerRequest.Watch request(long id, @Nullable Stamp knownStamp, int waitMillis) {
        return new FeedPeerRequest.Watch(
                id, shard().epoch(), key, isStrong, knownStamp, waitMillis);
    }

    @Override
    protected void onRingChanged() {
        List<Integer> factors = FeedSources.replicationFactors(shard(), key.bucket(), isStrong);
        for (NodeId replica :
                FeedSources.replicas(
                        shard().rings().topology(),
                        shard().rings().partitionOf(key),
                        factors,
                        isStrong)) {
            if (replicas.add(replica)) {
                await(replica, initialStamp);
            }
        }
    }

    private void await(NodeId replica, @Nullable Stamp knownStamp) {
        call(
                replica,
                id -> {
                    lastRequestIds.put(replica, id);
                    return request(id, knownStamp, remainingMillis());
                },
                reply ->
                        reply.stamps().stream()
                                .limit(1)
                                .forEach(stamp -> {
                                    onChange.run();
                                    await(replica, stamp);
                                }),
                _ -> schedule(RETRY_NANOS, () -> await(replica, knownStamp)));
    }

    @Override
    protected void onDeadline() {
        endWithoutResult();
    }
}
