package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaReport;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.membership.metadata.StrongKeyMetadata;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorSet;
import coterie.ring.Key;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** The rules for which nodes replicate strong keys, and when they may take part in quorums. */
final class StrongPlacement {

    private StrongPlacement() {}

    /** So many primaries has each strong key, or all members where there are fewer. */
    static int replicaCount(ShardContext shard) {
        StrongKeyMetadata metadata = shard.rings().metadata().strong();
        if (!metadata.hasReplicaCount()) {
            throw new IllegalStateException("no quorum is known before the copies are agreed on");
        }
        return metadata.replicaCount();
    }

    /**
     * Whether this node's registers may be trusted. An old directory has forgotten its promises,
     * and only another member can tell; waiting for one costs nothing where each quorum needs one.
     */
    static boolean canParticipate(ShardContext shard) {
        return shard.isRollbackCheckDone()
                && shard.rings().metadata().strong().hasReplicaCount()
                && (shard.isRollbackCheckConfirmed() || isSoleReplica(shard));
    }

    /** A member that is being removed will never answer. */
    private static boolean isSoleReplica(ShardContext shard) {
        return replicaCount(shard) == 1
                || shard.rings().topology().readRing().members().stream()
                                .filter(member ->
                                        member.canOwnPartitions() && !isRemoved(shard, member.id()))
                                .count()
                        == 1;
    }

    static boolean isRemoved(ShardContext shard, NodeId member) {
        return shard.rings().metadata().membership().states().get(member) == MemberState.REMOVED;
    }

    static boolean isRingSettled(ShardContext shard) {
        return !shard.rings().topology().isChanging();
    }

    /** Whether the present epoch began when an operator accepted a loss. */
    static boolean isLossAccepted(ShardContext shard) {
        return shard.epoch().equals(shard.rings().metadata().strong().lossAcceptedAt());
    }

    /** Whether so many of the key's replicas have no room that the others are no quorum. */
    static boolean isBlockedByFullDisks(
            ShardContext shard, Key key, Map<NodeId, ReplicaState> states) {
        return !acceptorSet(shard, key).isQuorum(node -> states.get(node) != ReplicaState.FULL);
    }

    /** What a client is told where too few of the key's replicas took part. */
    static Failure quorumFailure(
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

    static AcceptorSet acceptorSet(ShardContext shard, Key key) {
        return acceptorSet(shard, shard.rings().partitionOf(key));
    }

    static AcceptorSet acceptorSet(ShardContext shard, PartitionId partition) {
        List<PreferenceList> lists = preferenceLists(shard, partition);
        List<NodeId> current = lists.getFirst().primaries();
        List<NodeId> next = lists.getLast().primaries();
        boolean isSame =
                lists.size() == 1 || (current.size() == next.size() && current.containsAll(next));
        return new AcceptorSet(isSame ? List.of(current) : List.of(current, next));
    }

    /** First stands the list that is, then the one to come, whichever of them reads go by. */
    static List<PreferenceList> preferenceLists(ShardContext shard, PartitionId partition) {
        List<PreferenceList> lists =
                shard.rings().topology().writePreferenceLists(partition, replicaCount(shard));
        PendingRingChange change = shard.rings().metadata().membership().pendingChange();
        boolean isSwitching = change != null && change.step() == Step.SWITCH;
        return isSwitching ? lists.reversed() : lists;
    }
}
