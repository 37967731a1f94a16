package coterie.replication.quorum.replica;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.RangeLosses;
import coterie.replication.shard.CorruptKeys;
import coterie.replication.shard.LegacyLossMarkers;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.Merge;
import coterie.storage.Scan;
import java.util.List;
import java.util.stream.Stream;

/**
 * Before cluster version 0.8, only the damaged replica knows of a loss, so a new one would report
 * the lost keys as absent. This keeps such a partition in place, until its losses are accepted or
 * have their new form.
 */
public final class LegacyLossGuard {
    private final ShardContext shard;
    private final CorruptRecords corruptRecords;
    private final LostKeys lostKeys;

    LegacyLossGuard(ShardContext shard, CorruptRecords corruptRecords, LostKeys lostKeys) {
        this.shard = shard;
        this.corruptRecords = corruptRecords;
        this.lostKeys = lostKeys;
    }

    /**
     * A comparison would overlook a lost key of the old form. Before the upgrade, that matters only
     * if a ring change is moving the partition to the peer.
     */
    public boolean refusesComparison(NodeId peer, PartitionId partition) {
        if (shard.rings().sharesLosses()) {
            return lostKeys.mayNeedConversion(partition);
        }
        Replicas before = shard.placement().readReplicas(partition);
        Replicas after = shard.placement().extraWriteReplicas(partition);
        return shard.placement().isBuildingNewReplicas()
                && after.position(peer) < before.position(peer)
                && (after.position(shard.self()) > before.position(shard.self())
                        || (!before.contains(peer) && shard.placement().isInOtherRegion(peer)))
                && mustKeep(partition);
    }

    /** The keys that await recovery have no marker, so no scan would convert them. */
    public void onMetadataChanged(ClusterMetadata before) {
        if (!shard.rings().sharesLosses() || before.supports(ClusterVersion.V0_8)) {
            return;
        }
        for (Key key : corruptRecords.unrepairedKeys().toList()) {
            shard.engine()
                    .read(
                            key,
                            lookup -> {
                                if (LostKeys.needsLostRecord(shard, lookup)) {
                                    shard.engine()
                                            .update(
                                                    key,
                                                    new Merge(
                                                            LostKeys.lostRecord(shard, key), false),
                                                    _ -> {});
                                }
                            });
        }
    }

    /** A loss that is about to be decided counts too: the transfer may have found it. */
    public boolean mustKeep(PartitionId partition) {
        if (markers().lostN(partition) > 0) {
            return true;
        }
        if (shard.rings().sharesLosses()) {
            return lostKeys.mayNeedConversion(partition);
        }
        boolean isUndecided =
                corruptRecords.recoveringKeys().anyMatch(key -> isIn(partition, key))
                        || (markers().isDamaged(partition)
                                && shard.placement().isBuildingNewReplicas());
        return lostKeys.hasAnyIn(partition)
                || (isUndecided && corruptRecords.arePeersResponsive(partition));
    }

    /** Whether a raise of the bucket's n must not end. */
    public boolean mustKeep(String bucket) {
        if (markers().affects(bucket)) {
            return true;
        }
        return shard.rings().sharesLosses()
                ? lostKeys.mayNeedConversion()
                : lostKeys.isSearching()
                        || keys().count() >= CorruptKeys.CAPACITY
                        || keys().anyMatch(key -> key.bucket().equals(bucket));
    }

    /** A lost key cannot be handed over, but has no value that could return after a purge. */
    public boolean staysBehind(Scan.Entry entry) {
        return !shard.rings().sharesLosses()
                && entry.lookup().isLost()
                && corruptRecords.isKnownLost(entry.key());
    }

    /** A comparison copies no lost key, so the reply names them. Too many count as a lost range. */
    public PeerReply replyTo(RepairRequest.IsWhole query) {
        if (lostKeys.isSearching()) {
            return new PeerReply.Refused(query.id(), shard.epoch(), PeerReply.Reason.OVERLOADED);
        }
        PartitionId partition = query.partition();
        List<Key> keys = keys().filter(key -> isIn(partition, key)).distinct().toList();
        boolean fits = keys.size() < CorruptKeys.CAPACITY;
        RangeLosses losses = shard.rings().metadata().losses();
        boolean isWhole =
                !markers().isDamaged(partition)
                        && !losses.damagedOn(shard.self()).contains(partition)
                        && Math.max(markers().lostN(partition), losses.lostN(partition))
                                < query.n();
        return new RepairReply.Verified(
                query.id(), shard.epoch(), fits && isWhole, fits ? keys : List.of());
    }

    private Stream<Key> keys() {
        return Stream.concat(lostKeys.keys(), corruptRecords.unrepairedKeys());
    }

    private boolean isIn(PartitionId partition, Key key) {
        return shard.rings().partitionOf(key).equals(partition);
    }

    private LegacyLossMarkers markers() {
        return shard.trust().legacyMarkers();
    }
}
