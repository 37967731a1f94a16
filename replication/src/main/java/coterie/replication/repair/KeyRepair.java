package coterie.replication.repair;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.environment.Event;
import coterie.replication.replica.CorruptRecords;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.ReplicationOperation;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.util.function.Consumer;

/**
 * Repairs one key between two replicas. It merges the peer's record locally, and sends the result
 * to the peer.
 *
 * <p>It succeeds once both durably hold everything that either held when it was read.
 */
final class KeyRepair extends ReplicationOperation<KeyRepair.Outcome> {

    /**
     * Much shorter than the grace period of a {@code PurgeProof}, so that no old version is still
     * in flight when its tombstone is purged.
     */
    static final long TIMEOUT_NANOS = 10_000_000_000L;

    private final CorruptRecords corruptRecords;
    private final NodeId peer;
    private int pendingWrites;
    private boolean isLost;
    private long transferredBytes;

    KeyRepair(RepairContext repairContext, Key key, NodeId peer, Consumer<Outcome> listener) {
        super(repairContext.shard(), key, TIMEOUT_NANOS, listener);
        this.corruptRecords = repairContext.corruptRecords();
        this.peer = peer;
    }

    enum Outcome {
        REPAIRED,
        ALREADY_EQUAL,
        /** Neither replica has the key. */
        ABSENT,
        /** The replicas may still differ. */
        FAILED
    }

    void start() {
        armDeadline();
        call(
                peer,
                id -> ReplicaRead.requiringFullVerification(id, shard().epoch(), key()),
                remote -> shard().engine().read(key(), local -> reconcile(local, remote)),
                _ -> finish(Outcome.FAILED));
    }

    private void reconcile(RecordLookup local, ReadReply remote) {
        if (hasEnded()) {
            return;
        }
        if (local.needsRecovery()) {
            corruptRecords.recoverRecord(key());
        }
        // The peer listed the key, but has since lost records to corruption, and neither side has
        // the key now. It may be lost and not absent, so the session must not verify.
        if (remote.isUndecided()
                && remote.record().siblings().context().isEmpty()
                && local instanceof RecordLookup.Missing) {
            finish(Outcome.FAILED);
            return;
        }
        ReplicatedRecord own = corruptRecords.recordOf(key(), local);
        Siblings merged;
        try {
            merged = own.siblings().merge(remote.record().siblings());
        } catch (DivergedException _) {
            shard().recordEvent(Event.REPLICAS_DIVERGED);
            finish(Outcome.FAILED);
            return;
        }
        isLost = merged.isLost();
        int replicaCount =
                Math.max(1, Math.max(own.replicaCount(), remote.record().replicaCount()));
        boolean isLocalStale = isStale(own.siblings(), own.replicaCount(), merged, replicaCount);
        boolean isRemoteStale =
                isStale(
                        remote.record().siblings(),
                        remote.record().replicaCount(),
                        merged,
                        replicaCount);
        transferredBytes =
                remote.record().siblings().sizeBytes() + (isRemoteStale ? merged.sizeBytes() : 0);
        pendingWrites = (isLocalStale ? 1 : 0) + (isRemoteStale ? 1 : 0);
        if (pendingWrites == 0) {
            finish(merged.context().isEmpty() ? Outcome.ABSENT : Outcome.ALREADY_EQUAL);
        }
        if (isLocalStale) {
            replicate(
                    Target.primary(shard().self()),
                    new ReplicatedRecord(remote.record().siblings(), replicaCount));
        }
        if (isRemoteStale && !hasEnded()) {
            replicate(Target.primary(peer), new ReplicatedRecord(merged, replicaCount));
        }
    }

    private static boolean isStale(
            Siblings stored, int storedReplicaCount, Siblings merged, int replicaCount) {
        boolean isAbsent = merged.context().isEmpty();
        return !isAbsent && (storedReplicaCount < replicaCount || !stored.equals(merged));
    }

    /** The approximate number of value bytes transferred. */
    long transferredBytes() {
        return transferredBytes;
    }

    @Override
    protected void onReplicaResult(NodeId node, ReplicaState state) {
        pendingWrites--;
        if (state != ReplicaState.OK) {
            finish(Outcome.FAILED);
        } else if (pendingWrites == 0) {
            if (isLost) {
                corruptRecords.recoverRecord(key());
            }
            finish(Outcome.REPAIRED);
        }
    }

    /** Fails, because a repair session is valid only within one epoch. */
    @Override
    protected void onRingChanged() {
        finish(Outcome.FAILED);
    }

    @Override
    protected void onDeadline() {
        finish(Outcome.FAILED);
    }
}
