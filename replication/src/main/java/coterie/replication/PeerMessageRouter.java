package coterie.replication;

import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.RingController;
import coterie.replication.shard.PeerListener;
import coterie.replication.strong.rollback.RollbackGuard;
import coterie.replication.transport.message.ConsensusMessage;
import coterie.replication.transport.message.Gossip;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RingReport;
import coterie.replication.transport.message.RollbackMessage.PositionReport;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.replication.transport.message.RollbackMessage.WitnessRequest;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * Passes messages and connection events from peers to the shard or node-wide role that handles
 * them.
 */
record PeerMessageRouter(
        Shards shards,
        Reachability reachability,
        @Nullable MetadataLog metadataLog,
        @Nullable RingController duties,
        @Nullable RollbackGuard guard)
        implements PeerListener {

    @Override
    public void received(NodeId from, Message message) {
        switch (message) {
            case PeerRequest<?> request -> {
                Shard shard = shards.of(request);
                shard.post(() -> shard.take(from, request));
            }
            case Gossip gossip -> shards.first().post(() -> reachability.received(from, gossip));
            case ConsensusMessage consensus -> {
                if (guard == null || guard.isSettled() || !consensus.message().asksForVote()) {
                    shards.postTo(metadataLog, role -> role.received(from, consensus.message()));
                }
            }
            case RingReport report -> shards.postTo(duties, role -> role.received(from, report));
            case LeaseGrant grant -> shards.postTo(duties, role -> role.received(from, grant));
            case WitnessRequest request ->
                    shards.postTo(guard, role -> role.received(from, request));
            case PositionReport report -> shards.postTo(guard, role -> role.received(from, report));
            case WitnessReply answer -> shards.postTo(guard, role -> role.received(from, answer));
            case PeerReply reply -> {
                int number = (int) reply.id() & ((1 << Message.SHARD_BITS) - 1);
                if (number < shards.size()) {
                    Shard shard = shards.get(number);
                    shard.post(() -> shard.take(from, reply));
                }
            }
        }
    }

    @Override
    public void connected(NodeId peer) {
        shards.postToAll(shard -> shard.connected(peer));
        shards.first().post(() -> reachability.connected(peer));
        shards.postTo(guard, role -> role.connected(peer));
        shards.postTo(metadataLog, role -> role.connected(peer));
    }

    @Override
    public void disconnected(NodeId peer) {
        shards.postToAll(shard -> shard.disconnected(peer));
        shards.first().post(() -> reachability.disconnected(peer));
        shards.postTo(guard, role -> role.disconnected(peer));
    }

    /** Changes nothing by itself: the peer counts as disconnected besides. */
    @Override
    public void turnedAway(NodeId by, String detail) {}
}
