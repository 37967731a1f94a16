package coterie.node;

import coterie.cluster.environment.PeerListener;
import coterie.cluster.membership.RingController;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.message.NodeMessage.ClockMessage;
import coterie.cluster.message.NodeMessage.HealthMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PositionReport;
import coterie.cluster.message.RingReport;
import coterie.replication.rollback.RollbackGuard;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.NodeId;

/**
 * Passes messages and connection events from peers to the shard or node-wide component that handles
 * them.
 */
record PeerMessageRouter(
        Shards shards,
        Reachability reachability,
        HealthMonitor health,
        MetadataLog log,
        RingController ring,
        RollbackGuard rollbackGuard)
        implements PeerListener {

    @Override
    public void onMessage(NodeId from, Message message) {
        switch (message) {
            case PeerRequest<?> request -> {
                Shard shard = shards.of(request);
                shard.post(() -> shard.receive(from, request));
            }
            case Gossip gossip -> post(() -> reachability.onMessage(from, gossip));
            case HealthMessage report -> post(() -> health.onMessage(from, report));
            case ConsensusMessage consensus -> {
                if (rollbackGuard.isCheckComplete() || !consensus.message().isVoteRequest()) {
                    post(() -> log.onMessage(from, consensus.message()));
                }
            }
            case RingReport report -> post(() -> ring.onMessage(from, report));
            case LeaseGrant grant -> post(() -> ring.onMessage(from, grant));
            case ClockMessage clock -> post(() -> ring.onMessage(from, clock));
            case WitnessRequest request -> post(() -> rollbackGuard.onMessage(from, request));
            case PositionReport report -> post(() -> rollbackGuard.onMessage(from, report));
            case WitnessReply reply -> post(() -> rollbackGuard.onMessage(from, reply));
            case PeerReply reply -> {
                if (reply instanceof PeerReply.Stored stored && stored.position() != null) {
                    onMessage(from, stored.position());
                }
                int shardIndex = (int) reply.id() & ((1 << Message.SHARD_BITS) - 1);
                if (shardIndex < shards.size()) {
                    Shard shard = shards.get(shardIndex);
                    shard.post(() -> shard.context().onReply(from, reply));
                }
            }
            default -> throw new IllegalStateException("no handler for " + message.getClass());
        }
    }

    @Override
    public void onConnected(NodeId peer) {
        shards.postToAll(shard -> shard.onConnected(peer));
        post(() -> reachability.onConnected(peer));
        post(() -> health.onConnected(peer));
        post(() -> rollbackGuard.onConnected(peer));
        post(() -> log.onConnected(peer));
        post(() -> ring.onConnected(peer));
    }

    @Override
    public void onDisconnected(NodeId peer) {
        shards.postToAll(shard -> shard.context().onDisconnected(peer));
        post(() -> reachability.onDisconnected(peer));
        post(() -> health.onDisconnected(peer));
        post(() -> rollbackGuard.onDisconnected(peer));
        post(() -> log.onDisconnected(peer));
    }

    private void post(Runnable task) {
        shards.first().post(task);
    }

    /** Does nothing, because {@code RemovalGuard} handles it. */
    @Override
    public void onRejectedAsFormerMember(NodeId peer, String detail) {}
}
