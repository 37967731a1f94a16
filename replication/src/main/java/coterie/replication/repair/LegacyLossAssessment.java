package coterie.replication.repair;

import coterie.replication.quorum.replica.CorruptRecords;
import coterie.replication.shard.Operation;
import coterie.replication.shard.ReplicaPlacement;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.Change;
import coterie.storage.Merge;
import coterie.storage.UpdateOutcome;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Before cluster version 0.8, finds out what a damaged partition has lost, after it has been
 * compared with the other replicas. Keys with some N are restored if one of the first N replicas is
 * whole. The result is the largest N in use for which none is, 0 if there is no such N, or null if
 * a replica has not responded.
 */
final class LegacyLossAssessment extends Operation<@Nullable Integer> {
    private final CorruptRecords corruptRecords;
    private final PartitionId partition;
    private final Replicas replicas;
    private final Iterator<Integer> replicaCounts;
    private int lostN;

    private LegacyLossAssessment(
            ShardContext shard, CorruptRecords corruptRecords, PartitionId partition) {
        super(
                shard,
                AntiEntropy.RETRY_NANOS,
                n -> {
                    if (n != null) {
                        shard.trust().legacyMarkers().onAssessed(partition, n);
                    }
                });
        this.corruptRecords = corruptRecords;
        this.partition = partition;
        this.replicas = shard.placement().readReplicas(partition);
        // Only the storage knows whether there were single copies.
        this.replicaCounts =
                shard.rings().metadata().replicaCounts().stream()
                        .filter(n ->
                                replicas.contains(shard.self(), n)
                                        && (n > 1 || replicas.nodes(n).size() > 1))
                        .iterator();
    }

    /** Assesses the partitions that their current replicas have restored as far as they can. */
    static void startAllDue(ShardContext shard, CorruptRecords corruptRecords) {
        if (shard.rings().sharesLosses()) {
            return;
        }
        ReplicaPlacement placement = shard.placement();
        for (PartitionId partition : shard.trust().legacyMarkers().unassessed()) {
            Predicate<NodeId> isFutureReplica =
                    peer ->
                            placement.isReplica(partition, peer)
                                    && !placement.readReplicas(partition).contains(peer);
            if (shard.trust().uncomparedPeers(partition).stream().allMatch(isFutureReplica)) {
                new LegacyLossAssessment(shard, corruptRecords, partition).start();
            }
        }
    }

    private void start() {
        armDeadline();
        assessNext();
    }

    private void assessNext() {
        if (replicaCounts.hasNext()) {
            int n = replicaCounts.next();
            findWholeReplica(
                    n,
                    replicas.nodes(n).stream()
                            .filter(node -> !node.equals(shard().self()))
                            .iterator());
        } else {
            finish(lostN);
        }
    }

    private void findWholeReplica(int n, Iterator<NodeId> peers) {
        if (!peers.hasNext()) {
            lostN = replicas.nodes(n).equals(replicas.nodes()) ? Replicas.MAX_COUNT : n;
            assessNext();
            return;
        }
        call(
                peers.next(),
                id -> new RepairRequest.IsWhole(id, shard().epoch(), partition, n),
                reply ->
                        markLost(
                                reply.corruptKeys().stream().filter(this::belongsHere).toList(),
                                reply.isVerified()
                                        ? () -> finish(lostN)
                                        : () -> findWholeReplica(n, peers)),
                failure -> {
                    PeerReply.Refused rejection = failure.rejection();
                    // An older release has no markers.
                    finish(
                            rejection != null && rejection.reason() == PeerReply.Reason.UNSUPPORTED
                                    ? lostN
                                    : null);
                });
    }

    private boolean belongsHere(Key key) {
        return shard().rings().partitionOf(key).equals(partition)
                && replicas.contains(
                        shard().self(), shard().rings().bucketProperties(key.bucket()).n());
    }

    private void markLost(List<Key> keys, Runnable onDurable) {
        Set<Key> remaining = new HashSet<>(keys);
        for (Key key : keys) {
            shard().engine()
                    .update(
                            key,
                            new Merge.LostKey(),
                            outcome -> {
                                if (outcome instanceof UpdateOutcome.Durable(Change change)) {
                                    if (change instanceof Change.Store) {
                                        corruptRecords.recoverRecord(key);
                                    }
                                    if (remaining.remove(key)
                                            && remaining.isEmpty()
                                            && !hasEnded()) {
                                        onDurable.run();
                                    }
                                }
                            });
        }
        if (keys.isEmpty()) {
            onDurable.run();
        }
    }

    @Override
    protected void onRingChanged() {
        finish(null);
    }

    @Override
    protected void onDeadline() {
        finish(null);
    }
}
