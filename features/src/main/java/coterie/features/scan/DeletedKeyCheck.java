package coterie.features.scan;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties.Conflict;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the deleted keys among those that only some replicas have listed.
 *
 * <p>Unlike a client's read, it repairs nothing, so a key that was written with a low N keeps its
 * number of replicas. It fetches a listed value only if another replica has a delete of the key.
 *
 * <p>If a replica fails or is silent, and the listing must be complete, a quorum of the others
 * decides.
 */
final class DeletedKeyCheck extends Operation<DeletedKeyCheck.Result> {

    static final int MAX_CONCURRENT_KEYS = 32;

    /**
     * A key on which replicas differ.
     *
     * @param replicas begins with those that have omitted the key
     */
    record DisputedKey(Key key, List<NodeId> replicas, int omittingCount) {}

    /**
     * @param firstUnchecked the lowest key that could not be checked, or null
     * @param failure why that key could not be checked, if replicas are to blame
     */
    record Result(List<Key> deletedKeys, @Nullable Key firstUnchecked, @Nullable Failure failure) {}

    private final ListingSource source;
    private final Iterator<DisputedKey> remaining;
    private final List<Key> deletedKeys = new ArrayList<>();

    /** In the order of the listing. */
    private final SequencedSet<Key> unchecked = new LinkedHashSet<>();

    /** The keys for which a replica's reply is awaited, with that replica. */
    private final Map<Key, NodeId> awaited = new LinkedHashMap<>();

    DeletedKeyCheck(
            ShardContext shard,
            ListingSource source,
            List<DisputedKey> keys,
            long timeoutNanos,
            Consumer<Result> listener) {
        super(shard, timeoutNanos, listener);
        this.source = source;
        this.remaining = keys.iterator();
        keys.forEach(disputed -> unchecked.add(disputed.key()));
    }

    void start() {
        armDeadline();
        if (source.mustBeComplete()) {
            pollSilentReplicas();
        }
        for (int i = 0; i < MAX_CONCURRENT_KEYS && remaining.hasNext() && !hasEnded(); i++) {
            read(remaining.next(), 0, Siblings.NONE);
        }
    }

    private void read(DisputedKey disputed, int index, Siblings merged) {
        Key key = disputed.key();
        NodeId replica = disputed.replicas().get(index);
        awaited.put(key, replica);
        if (source.mustBeComplete() && !shard().isResponsive(replica)) {
            onReplicaFailed(key);
            return;
        }
        call(
                replica,
                id -> new ReplicaRead(id, shard().epoch(), key, 1, 1, false),
                reply -> {
                    try {
                        Siblings all = merged.merge(reply.record().siblings());
                        if (awaited.remove(key) != null) {
                            onRead(disputed, index + 1, all);
                        }
                    } catch (DivergedException _) {
                        onReplicaFailed(key);
                    }
                },
                _ -> onReplicaFailed(key));
    }

    private void onRead(DisputedKey disputed, int readCount, Siblings merged) {
        reserveMemory(merged.heapBytes());
        boolean needsAllReplicas =
                isDeleted(disputed.key(), merged) || readCount != disputed.omittingCount();
        if (needsAllReplicas && readCount < disputed.replicas().size()) {
            read(disputed, readCount, merged);
        } else {
            onChecked(disputed.key(), merged);
        }
    }

    private void onChecked(Key key, Siblings merged) {
        if (isDeleted(key, merged)) {
            deletedKeys.add(key);
        }
        unchecked.remove(key);
        if (unchecked.isEmpty()) {
            finish(new Result(deletedKeys, null, null));
        } else if (remaining.hasNext()) {
            read(remaining.next(), 0, Siblings.NONE);
        }
    }

    private void pollSilentReplicas() {
        schedule(
                PeerMonitor.PROBE_INTERVAL_NANOS,
                () -> {
                    new LinkedHashMap<>(awaited)
                            .forEach((key, replica) -> {
                                if (!shard().isResponsive(replica)) {
                                    onReplicaFailed(key);
                                }
                            });
                    pollSilentReplicas();
                });
    }

    private void onReplicaFailed(Key key) {
        if (hasEnded() || awaited.remove(key) == null) {
            return;
        }
        if (!source.mustBeComplete()) {
            giveUp(null);
            return;
        }
        // A read can complete at once, so a separate task keeps the stack flat.
        source.read(
                key,
                Math.max(1, remainingNanos()),
                outcome -> {
                    if (!hasEnded()) {
                        schedule(0, () -> onQuorumRead(key, outcome));
                    }
                });
    }

    private void onQuorumRead(Key key, ReadOutcome outcome) {
        switch (outcome) {
            case ReadOutcome.Read read -> onChecked(key, read.siblings());
            case Failure failure -> giveUp(failure);
        }
    }

    private boolean isDeleted(Key key, Siblings siblings) {
        boolean lastWriteWins =
                shard().rings().bucketProperties(key.bucket()).conflict()
                        == Conflict.LAST_WRITE_WINS;
        return !siblings.hasNoWrite()
                && siblings.visibleAt(shard().expiryCutoffMillis(), lastWriteWins).isAbsent();
    }

    private void giveUp(@Nullable Failure failure) {
        finish(new Result(deletedKeys, unchecked.getFirst(), failure));
    }

    /** The listing starts again. */
    @Override
    protected void onRingChanged() {
        endWithoutResult();
    }

    @Override
    protected void onDeadline() {
        giveUp(null);
    }
}
