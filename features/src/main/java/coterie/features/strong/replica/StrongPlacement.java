package coterie.features.strong.replica;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaReport;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.AcceptorSet;
import coterie.ring.Key;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.ring.Target;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** The rules for which nodes replicate strong keys, and when they may take part in quorums. */
public final class StrongPlacement {

    private StrongPlacement() {}

    /**
     * The number of primaries of each strong key. A cluster with fewer members uses all of them.
     */
    public static int replicaCount(ShardContext shard) {
        StrongKeyMetadata metadata = shard.rings().metadata().strong();
        if (!metadata.hasReplicaCount()) {
            throw new IllegalStateException(
                    "the cluster metadata has no replica count for strong keys yet");
        }
        return metadata.replicaCount();
    }

    /**
     * Whether this node's registers can be trusted. A rolled-back data directory has lost promises,
     * which only another member can detect. Waiting for that member costs no availability if every
     * quorum needs a second node anyway.
     */
    public static boolean canParticipate(ShardContext shard) {
        return canParticipate(
                shard.rings().metadata(),
                shard.rings().readRing(),
                shard.isRollbackCheckDone(),
                shard.isRollbackCheckConfirmed());
    }

    /** Like {@link #canParticipate(ShardContext)}, for callers outside a shard. */
    public static boolean canParticipate(
            ClusterMetadata metadata,
            Ring readRing,
            boolean isRollbackCheckDone,
            boolean isCheckConfirmed) {
        return isRollbackCheckDone
                && metadata.strong().hasReplicaCount()
                && (isCheckConfirmed || isSoleReplica(metadata, readRing));
    }

    /** Ignores members that are being removed, because they will never respond. */
    private static boolean isSoleReplica(ClusterMetadata metadata, Ring readRing) {
        Membership membership = metadata.membership();
        return metadata.strong().replicaCount() == 1
                || readRing.members().stream()
                                .filter(member ->
                                        member.canOwnPartitions()
                                                && !isRemoved(membership, member.id()))
                                .count()
                        == 1;
    }

    public static boolean isRemoved(ShardContext shard, NodeId member) {
        return isRemoved(shard.rings().metadata().membership(), member);
    }

    private static boolean isRemoved(Membership membership, NodeId member) {
        return membership.states().get(member) == MemberState.REMOVED;
    }

    public static boolean isRingSettled(ShardContext shard) {
        return !shard.rings().topology().isChanging();
    }

    /** Whether the current epoch was started by an operator accepting a data loss. */
    public static boolean isLossAccepted(ShardContext shard) {
        return shard.epoch().equals(shard.rings().metadata().strong().lossAcceptedAt());
    }

    /** Whether so many of the key's replicas have full disks that the rest cannot form a quorum. */
    public static boolean isBlockedByFullDisks(
            ShardContext shard, Key key, Map<NodeId, ReplicaState> states) {
        return !acceptorSet(shard, key).isQuorum(node -> states.get(node) != ReplicaState.FULL);
    }

    /** The failure to return to a client when too few of the key's replicas took part. */
    public static Failure quorumFailure(
            ShardContext shard,
            Key key,
            Map<NodeId, ReplicaState> states,
            Failure.Outcome outcome) {
        if (outcome == Failure.Outcome.NOTHING_DONE && isBlockedByFullDisks(shard, key, states)) {
            return Failure.StorageFull.FULL;
        }
        List<ReplicaReport> reports = new ArrayList<>();
        for (NodeId node : acceptorSet(shard, key).members()) {
            boolean isReachable = node.equals(shard.self()) || shard.isResponsive(node);
            ReplicaState defaultState =
                    isReachable ? ReplicaState.PENDING : ReplicaState.UNREACHABLE;
            reports.add(
                    new ReplicaReport(
                            Target.primary(node), states.getOrDefault(node, defaultState)));
        }
        int received = Collections.frequency(states.values(), ReplicaState.OK);
        return new Failure.QuorumNotMet(
                acceptorSet(shard, key).majority(), received, reports, outcome);
    }

    public static AcceptorSet acceptorSet(ShardContext shard, Key key) {
        return acceptorSet(shard, shard.rings().partitionOf(key));
    }

    public static AcceptorSet acceptorSet(ShardContext shard, PartitionId partition) {
        List<PreferenceList> lists = preferenceLists(shard, partition);
        List<NodeId> current = lists.getFirst().primaries();
        List<NodeId> next = lists.getLast().primaries();
        boolean isSame =
                lists.size() == 1 || (current.size() == next.size() && current.containsAll(next));
        return new AcceptorSet(isSame ? List.of(current) : List.of(current, next));
    }

    /**
     * Returns the current ring's list, followed by the next ring's during a change, regardless of
     * which ring serves reads.
     */
    public static List<PreferenceList> preferenceLists(ShardContext shard, PartitionId partition) {
        List<PreferenceList> lists =
                shard.rings().topology().writePreferenceLists(partition, replicaCount(shard));
        PendingRingChange change = shard.rings().metadata().membership().pendingChange();
        boolean isSwitching = change != null && change.step() == Step.SWITCH;
        return isSwitching ? lists.reversed() : lists;
    }
}
