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
    static int copies(ShardContext shard) {
        StrongKeyMetadata terms = shard.rings().agreed().strong();
        if (!terms.hasCopies()) {
            throw new IllegalStateException("no quorum is known before the copies are agreed on");
        }
        return terms.copies();
    }

    /**
     * Whether this node's registers may be trusted. An old directory has forgotten its promises,
     * and only another member can tell; waiting for one costs nothing where each quorum needs one.
     */
    static boolean mayTakePart(ShardContext shard) {
        return shard.knowsItsAge()
                && shard.rings().agreed().strong().hasCopies()
                && (shard.isVouchedFor() || isAlone(shard));
    }

    /** A member that is being removed will never answer. */
    private static boolean isAlone(ShardContext shard) {
        return copies(shard) == 1
                || shard.rings().topology().reads().members().stream()
                                .filter(member -> member.claims() && !isGivenUp(shard, member.id()))
                                .count()
                        == 1;
    }

    static boolean isGivenUp(ShardContext shard, NodeId member) {
        return shard.rings().agreed().membership().states().get(member) == MemberState.REMOVED;
    }

    static boolean isSettled(ShardContext shard) {
        return !shard.rings().topology().isChanging();
    }

    /** Whether the present epoch began when an operator accepted a loss. */
    static boolean isLossAccepted(ShardContext shard) {
        return shard.epoch().equals(shard.rings().agreed().strong().lossAcceptedAt());
    }

    /** Whether so many of the key's replicas have no room that the others are no quorum. */
    static boolean areFull(ShardContext shard, Key key, Map<NodeId, ReplicaState> states) {
        return !electorate(shard, key).isQuorum(node -> states.get(node) != ReplicaState.FULL);
    }

    /** What a client is told where too few of the key's replicas took part. */
    static Failure notMet(
            ShardContext shard,
            Key key,
            Map<NodeId, ReplicaState> states,
            Failure.Outcome outcome) {
        if (outcome == Failure.Outcome.NOTHING_DONE && areFull(shard, key, states)) {
            return Failure.StorageFull.FULL;
        }
        List<ReplicaReport> reports = new ArrayList<>();
        for (NodeId node : electorate(shard, key).members()) {
            boolean isInReach = node.equals(shard.self()) || shard.isInReach(node);
            ReplicaState unasked = isInReach ? ReplicaState.PENDING : ReplicaState.UNREACHABLE;
            reports.add(
                    new ReplicaReport(Target.primary(node), states.getOrDefault(node, unasked)));
        }
        int received = Collections.frequency(states.values(), ReplicaState.OK);
        return new Failure.QuorumNotMet(
                electorate(shard, key).majority(), received, reports, outcome);
    }

    static AcceptorSet electorate(ShardContext shard, Key key) {
        return electorate(shard, shard.rings().partitionOf(key));
    }

    static AcceptorSet electorate(ShardContext shard, PartitionId partition) {
        List<PreferenceList> lists = lists(shard, partition);
        List<NodeId> present = lists.getFirst().primaries();
        List<NodeId> next = lists.getLast().primaries();
        boolean isSame =
                lists.size() == 1 || (present.size() == next.size() && present.containsAll(next));
        return new AcceptorSet(isSame ? List.of(present) : List.of(present, next));
    }

    /** First stands the list that is, then the one to come, whichever of them reads go by. */
    static List<PreferenceList> lists(ShardContext shard, PartitionId partition) {
        List<PreferenceList> lists = shard.rings().topology().writeLists(partition, copies(shard));
        PendingRingChange change = shard.rings().agreed().membership().undertaking();
        boolean isSwitching = change != null && change.step() == Step.SWITCH;
        return isSwitching ? lists.reversed() : lists;
    }
}
