package coterie.replication.quorum.replica;

import coterie.replication.shard.Event;
import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.Merge;
import coterie.storage.SharedRecord;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Recovers a corrupt local record by merging the records of every other node that may hold the key.
 *
 * <p>All of them must respond, up to the largest N that a write may have used. Otherwise a write
 * that only this replica and one other acknowledged could be missed, and a strict read would then
 * miss it too.
 *
 * <p>If another replica is itself unverified, all are queried again until two rounds return the
 * same replies. Waiting for that replica would deadlock if it waits for this one. Trusting its
 * first reply would be wrong: it may since have recovered a lost write from a replica that was then
 * corrupted before it was queried. Between two equal rounds there was a moment at which all replies
 * were current, and no node knew more (the double collect of Afek et al., "Atomic Snapshots of
 * Shared Memory", JACM 1993).
 *
 * <p>The replica runs this itself, and replaces the corrupt record with a new one before it sends
 * requests. So no late or duplicate message can mark a record as verified that has been corrupted
 * again since.
 */
final class RecordRecovery extends Operation<Boolean> {

    /** The most verifications of one shard in progress; a read beyond leaves it to the next one. */
    static final int MAX_IN_FLIGHT = 64;

    static final long TIMEOUT_NANOS = 5_000_000_000L;

    /**
     * How long a key is left alone after a verification that failed. Two replicas that are not sure
     * of themselves ask each other, and each request would begin another verification at once.
     */
    static final long PAUSE_NANOS = 500_000_000L;

    private final Key key;
    private final List<NodeId> others;
    private Siblings merged = Siblings.NONE;
    private int copies = 1;
    private Map<NodeId, Answer> round = new TreeMap<>();
    private Map<NodeId, Answer> lastRound = Map.of();

    /** Another node's reply. */
    private record Answer(Siblings siblings, boolean verified) {}

    /**
     * @param others every other node that may hold the key
     * @param then is run when the key may be verified again
     */
    RecordRecovery(ShardContext shard, Key key, List<NodeId> others, Runnable then) {
        super(
                shard,
                TIMEOUT_NANOS,
                isVerified -> {
                    if (isVerified) {
                        then.run();
                    } else {
                        shard.environment().after(PAUSE_NANOS, then);
                    }
                });
        this.key = key;
        this.others = others;
    }

    void start() {
        armDeadline();
        update(false, this::askOthers);
    }

    private void askOthers() {
        for (NodeId node : others) {
            call(
                    node,
                    id -> PeerRequest.Read.ofAll(id, shard().epoch(), key),
                    held -> answered(node, held),
                    _ -> finish(false));
        }
        proceed();
    }

    private void answered(NodeId from, PeerReply.ReadReply held) {
        try {
            merged = merged.merge(held.record().siblings());
        } catch (DivergedException _) {
            shard().happened(Event.REPLICAS_DIVERGED);
            finish(false);
            return;
        }
        // It keeps the merge, and every reply of two rounds.
        if (!tryToHold(merged.sizeBytes() * (1 + 2L * others.size()))) {
            finish(false);
            return;
        }
        copies = Math.max(copies, held.record().copies());
        round.put(from, new Answer(held.record().siblings(), held.verified()));
        proceed();
    }

    private void proceed() {
        if (round.size() < others.size() || hasEnded()) {
            return;
        }
        if (round.equals(lastRound) || round.values().stream().allMatch(Answer::verified)) {
            update(true, this::verified);
        } else {
            lastRound = round;
            round = new TreeMap<>();
            askOthers();
        }
    }

    private void verified() {
        shard().happened(Event.KEY_VERIFIED);
        finish(true);
    }

    private void update(boolean complete, Runnable next) {
        Merge merge = new Merge(new SharedRecord(merged, copies), complete);
        shard().engine()
                .update(
                        key,
                        merge,
                        new UpdateListener() {
                            @Override
                            public boolean isStillWanted() {
                                return remainingNanos() > 0;
                            }

                            @Override
                            public void completed(UpdateOutcome outcome) {
                                if (outcome instanceof UpdateOutcome.Durable && !hasEnded()) {
                                    next.run();
                                } else {
                                    finish(false);
                                }
                            }
                        });
    }

    @Override
    protected void expired() {
        finish(false);
    }
}
