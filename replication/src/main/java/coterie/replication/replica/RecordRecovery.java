package coterie.replication.replica;

import coterie.cluster.environment.Event;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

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
 * <p>A corrupt record becomes {@link Siblings#LOST} at once. That needs nobody's reply, because it
 * loses to every write. If no replica has anything else, the key is lost.
 *
 * <p>The replica runs this itself, and replaces the corrupt record with a new one before it sends
 * requests. So no late or duplicate message can mark a record as verified that has been corrupted
 * again since.
 */
final class RecordRecovery extends Operation<Boolean> {

    /**
     * The maximum number of concurrent recoveries per shard. A record that is skipped is recovered
     * later.
     */
    static final int MAX_IN_FLIGHT = 64;

    static final long TIMEOUT_NANOS = 5_000_000_000L;

    /**
     * The delay after a failure before the key can be recovered again. Without it, two unverified
     * replicas would keep triggering each other's recovery with their queries.
     */
    static final long RETRY_DELAY_NANOS = 500_000_000L;

    private final Key key;
    private final List<NodeId> peers;
    private final Consumer<Boolean> onDecided;
    private Siblings merged = Siblings.NONE;
    private int replicaCount = 1;
    private Map<NodeId, PeerRecord> replies = new TreeMap<>();
    private Map<NodeId, PeerRecord> previousReplies = Map.of();

    private record PeerRecord(Siblings siblings, boolean verified) {}

    /**
     * @param peers every other node that may hold the key
     * @param onDecided receives whether the key is lost, unless the recovery fails
     * @param onDone runs when another recovery of the key may start
     */
    RecordRecovery(
            ShardContext shard,
            Key key,
            List<NodeId> peers,
            Consumer<Boolean> onDecided,
            Runnable onDone) {
        super(
                shard,
                TIMEOUT_NANOS,
                isVerified -> {
                    if (isVerified) {
                        onDone.run();
                    } else {
                        shard.environment().schedule(RETRY_DELAY_NANOS, onDone);
                    }
                });
        this.key = key;
        this.peers = peers;
        this.onDecided = onDecided;
    }

    void start() {
        armDeadline();
        shard().engine()
                .read(
                        key,
                        local -> {
                            markIfLost(local);
                            storeMerged(false, this::queryPeers);
                        });
    }

    private void markIfLost(RecordLookup local) {
        if (LostKeys.needsLostRecord(local)) {
            ReplicatedRecord lost = LostKeys.lostRecord(shard(), key);
            merged = merged.merge(lost.siblings());
            replicaCount = Math.max(replicaCount, lost.replicaCount());
        }
    }

    private void queryPeers() {
        for (NodeId node : peers) {
            call(
                    node,
                    id -> ReplicaRead.requiringFullVerification(id, shard().epoch(), key),
                    reply -> onReadReply(node, reply),
                    _ -> finish(false));
        }
        evaluateRound();
    }

    private void onReadReply(NodeId from, ReadReply reply) {
        try {
            merged = merged.merge(reply.record().siblings());
        } catch (DivergedException _) {
            shard().recordEvent(Event.REPLICAS_DIVERGED);
            finish(false);
            return;
        }
        // Accounts for the merged record and for every reply of two rounds.
        if (!tryReserveMemory(merged.sizeBytes() * (1 + 2L * peers.size()))) {
            finish(false);
            return;
        }
        replicaCount = Math.max(replicaCount, reply.record().replicaCount());
        replies.put(from, new PeerRecord(reply.record().siblings(), reply.verified()));
        evaluateRound();
    }

    private void evaluateRound() {
        if (replies.size() < peers.size() || hasEnded()) {
            return;
        }
        if (replies.equals(previousReplies)
                || replies.values().stream().allMatch(PeerRecord::verified)) {
            shard().engine().read(key, this::decide);
        } else {
            previousReplies = replies;
            replies = new TreeMap<>();
            queryPeers();
        }
    }

    private void decide(RecordLookup local) {
        if (hasEnded()) {
            return;
        }
        markIfLost(local);
        if (local instanceof RecordLookup.Missing) {
            onVerified(); // it has been handed over
        } else if (!local.isLost() || !merged.hasNoWrite()) {
            storeMerged(true, this::onVerified);
        } else {
            if (!local.verified()) {
                storeMerged(true, () -> {}); // so that the next write counts at once
            }
            onDecided.accept(true);
            finish(false);
        }
    }

    private void onVerified() {
        onDecided.accept(false);
        shard().recordEvent(Event.KEY_VERIFIED);
        finish(true);
    }

    private void storeMerged(boolean markVerified, Runnable onDurable) {
        Merge merge = new Merge(new ReplicatedRecord(merged, replicaCount), markVerified);
        shard().engine()
                .update(
                        key,
                        merge,
                        new UpdateListener() {
                            @Override
                            public boolean isCallerWaiting() {
                                return remainingNanos() > 0;
                            }

                            @Override
                            public void onCompleted(UpdateOutcome outcome) {
                                if (outcome instanceof UpdateOutcome.Durable && !hasEnded()) {
                                    onDurable.run();
                                } else {
                                    finish(false);
                                }
                            }
                        });
    }

    @Override
    protected void onDeadline() {
        finish(false);
    }
}
