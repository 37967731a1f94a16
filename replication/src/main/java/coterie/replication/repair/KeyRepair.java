package coterie.replication.repair;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.quorum.replica.Completeness;
import coterie.replication.shard.Event;
import coterie.replication.shard.ReplicationOperation;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.RecordLookup;
import coterie.storage.SharedRecord;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.util.function.Consumer;

/**
 * Repairs one key between two replicas. It merges the peer's record locally, and sends the result
 * to the peer.
 *
 * <p>It succeeds once both durably hold everything that either held when it was read.
 */
final class KeyRepair extends ReplicationOperation<KeyRepair.Ending> {

    /**
     * Much less than the longest time of a request, so that no version is carried about for longer
     * than a {@link PurgeProof} waits.
     */
    static final long TIMEOUT_NANOS = 10_000_000_000L;

    private final Completeness completeness;
    private final NodeId peer;
    private int outstanding;
    private long bytes;

    KeyRepair(RepairContext repair, Key key, NodeId peer, Consumer<Ending> listener) {
        super(repair.shard(), key, TIMEOUT_NANOS, listener);
        this.completeness = repair.completeness();
        this.peer = peer;
    }

    /** How it ended. */
    enum Ending {
        REPAIRED,
        /** The two were equal by then. */
        FALSE,
        /** Neither of them holds anything. */
        ABSENT,
        /** One of them may still lack something. */
        FAILED
    }

    void start() {
        armDeadline();
        call(
                peer,
                id -> PeerRequest.Read.ofAll(id, shard().epoch(), key()),
                there -> shard().engine().read(key(), here -> bringTogether(here, there)),
                _ -> finish(Ending.FAILED));
    }

    private void bringTogether(RecordLookup here, PeerReply.ReadReply there) {
        if (hasEnded()) {
            return;
        }
        if (!here.verified()) {
            completeness.verify(key());
        }
        Siblings merged;
        try {
            merged = here.siblings().merge(there.record().siblings());
        } catch (DivergedException _) {
            shard().happened(Event.REPLICAS_DIVERGED);
            finish(Ending.FAILED);
            return;
        }
        int copiesHere = here instanceof RecordLookup.Found found ? found.record().copies() : 0;
        int copies = Math.max(1, Math.max(copiesHere, there.record().copies()));
        boolean lacksHere = lacks(here.siblings(), copiesHere, merged, copies);
        boolean lacksThere =
                lacks(there.record().siblings(), there.record().copies(), merged, copies);
        bytes = there.record().siblings().sizeBytes() + (lacksThere ? merged.sizeBytes() : 0);
        outstanding = (lacksHere ? 1 : 0) + (lacksThere ? 1 : 0);
        if (outstanding == 0) {
            finish(merged.context().isEmpty() ? Ending.ABSENT : Ending.FALSE);
        }
        if (lacksHere) {
            replicate(
                    Target.primary(shard().self()),
                    new SharedRecord(there.record().siblings(), copies));
        }
        if (lacksThere && !hasEnded()) {
            replicate(Target.primary(peer), new SharedRecord(merged, copies));
        }
    }

    private static boolean lacks(Siblings held, int heldCopies, Siblings merged, int copies) {
        boolean nothingToHold = merged.context().isEmpty();
        return !nothingToHold && (heldCopies < copies || !held.equals(merged));
    }

    /** About how many bytes of values were moved. */
    long bytes() {
        return bytes;
    }

    @Override
    protected void heard(NodeId node, ReplicaState state) {
        outstanding--;
        if (state != ReplicaState.OK) {
            finish(Ending.FAILED);
        } else if (outstanding == 0) {
            finish(Ending.REPAIRED);
        }
    }

    /** Two replicas are compared by one ring alone: the exchange begins again. */
    @Override
    protected void ringChanged() {
        finish(Ending.FAILED);
    }

    @Override
    protected void expired() {
        finish(Ending.FAILED);
    }
}
