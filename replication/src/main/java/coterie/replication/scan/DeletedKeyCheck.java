package coterie.replication.scan;

import coterie.replication.api.BucketProperties.Conflict;
import coterie.replication.api.Coverage;
import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Finds the deleted keys among those that only some replicas have listed.
 *
 * <p>Unlike a client's read, it repairs nothing, so a key that was written with a low N keeps its
 * number of replicas. It fetches a listed value only if another replica has a delete of the key.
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
     * @param coverage partial if some keys could not be checked
     */
    record Result(List<Key> deletedKeys, Coverage coverage) {}

    private final Iterator<DisputedKey> remaining;
    private final List<Key> deletedKeys = new ArrayList<>();
    private int uncheckedCount;

    DeletedKeyCheck(
            ShardContext shard,
            List<DisputedKey> keys,
            long timeoutNanos,
            Consumer<Result> listener) {
        super(shard, timeoutNanos, listener);
        this.remaining = keys.iterator();
        this.uncheckedCount = keys.size();
    }

    void start() {
        armDeadline();
        for (int i = 0; i < MAX_CONCURRENT_KEYS && remaining.hasNext(); i++) {
            read(remaining.next(), 0, Siblings.NONE);
        }
    }

    private void read(DisputedKey disputed, int index, Siblings merged) {
        call(
                disputed.replicas().get(index),
                id -> new PeerRequest.Read(id, shard().epoch(), disputed.key(), 1, 1, false),
                reply -> {
                    try {
                        onRead(disputed, index + 1, merged.merge(reply.record().siblings()));
                    } catch (DivergedException _) {
                        giveUp();
                    }
                },
                _ -> giveUp());
    }

    private void onRead(DisputedKey disputed, int readCount, Siblings merged) {
        reserveMemory(merged.heapBytes());
        boolean isDeleted = isDeleted(disputed.key(), merged);
        boolean needsAllReplicas = isDeleted || readCount != disputed.omittingCount();
        if (needsAllReplicas && readCount < disputed.replicas().size()) {
            read(disputed, readCount, merged);
            return;
        }
        if (isDeleted) {
            deletedKeys.add(disputed.key());
        }
        if (--uncheckedCount == 0) {
            finish(new Result(deletedKeys, Coverage.COMPLETE));
        } else if (remaining.hasNext()) {
            read(remaining.next(), 0, Siblings.NONE);
        }
    }

    private boolean isDeleted(Key key, Siblings siblings) {
        boolean lastWriteWins =
                shard().rings().bucketProperties(key.bucket()).conflict()
                        == Conflict.LAST_WRITE_WINS;
        return !siblings.hasNoWrite()
                && siblings.visibleAt(shard().expiryCutoffMillis(), lastWriteWins).isAbsent();
    }

    private void giveUp() {
        finish(new Result(deletedKeys, Coverage.PARTIAL));
    }

    /** The listing starts again. */
    @Override
    protected void onRingChanged() {
        endWithoutResult();
    }

    @Override
    protected void onDeadline() {
        giveUp();
    }
}
