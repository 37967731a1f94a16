package coterie.features.scan;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.shard.ShardContext;
import coterie.features.scan.DeletedKeyCheck.DisputedKey;
import coterie.replication.quorum.ReplicaSet;
import coterie.replication.quorum.Round;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Target;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The streams with which a listing reads one preference list of a partition. */
final class StreamGroup {

    final PartitionId partition;
    final ListingPlan plan;
    final boolean comparesRecords;
    final List<KeyStream> streams = new ArrayList<>();

    /** The replicas that no stream is using, the best first. */
    final Deque<NodeId> spares;

    private final Round round;
    private boolean hasHadFailure;
    private @Nullable QuorumReceipt receipt;

    StreamGroup(
            PartitionId partition,
            ListingPlan plan,
            List<NodeId> rankedReplicas,
            Round round,
            boolean comparesRecords) {
        this.comparesRecords = comparesRecords;
        this.partition = partition;
        this.plan = plan;
        this.spares = new ArrayDeque<>(rankedReplicas);
        this.round = round;
    }

    void recordState(NodeId node, ReplicaState state) {
        round.setState(Target.primary(node), state);
    }

    void recordFailure(NodeId node, ReplicaState state) {
        hasHadFailure = true;
        recordState(node, state);
    }

    boolean isAwaitingPages() {
        for (KeyStream stream : streams) {
            if (stream.isAwaitingPage()) {
                return true;
            }
        }
        return false;
    }

    /** Whether every stream has a verified replica and none has failed, which meets any plan. */
    boolean isHealthy() {
        for (KeyStream stream : streams) {
            if (stream.replica() == null || !stream.isVerified()) {
                return false;
            }
        }
        return !hasHadFailure;
    }

    /** The other replicas cannot make up for a lost range. */
    boolean hasLostData() {
        return plan.replicas().stream()
                .anyMatch(node -> round.stateOf(node) == ReplicaState.DATA_LOST);
    }

    /** The replicas whose pages have arrived, and whether each is verified. */
    Map<NodeId, Boolean> responses() {
        Map<NodeId, Boolean> responses = new TreeMap<>();
        for (KeyStream stream : streams) {
            NodeId node = stream.replica();
            if (node != null && !stream.isAwaitingPage()) {
                responses.put(node, stream.isVerified());
            }
        }
        return responses;
    }

    /** Returns null unless a replica that should have the streams' smallest key has omitted it. */
    @Nullable DisputedKey disputeOver(String bucket, byte[] key) {
        List<NodeId> nodes = new ArrayList<>(streams.size());
        int omittingCount = 0;
        for (KeyStream stream : streams) {
            NodeId node = stream.replica();
            if (node != null && stream.startsWith(key)) {
                nodes.add(node);
            } else if (node != null && plan.disputesByOmission()) {
                nodes.add(omittingCount++, node);
            }
        }
        return omittingCount == 0
                ? null
                : new DisputedKey(Key.of(bucket, key), nodes, omittingCount);
    }

    /**
     * Returns the record of the streams' smallest key if every replica has the same one, and has
     * lost no writes. No read could then return anything else.
     */
    ReadOutcome.@Nullable Read unanimousRecord(byte[] key, ShardContext shard) {
        KeyStream first = streams.getFirst();
        if (!comparesRecords || !isHealthy() || !first.startsWith(key)) {
            return null;
        }
        PartitionPage.Entry entry = first.head();
        for (KeyStream stream : streams) {
            if (!stream.startsWith(key)
                    || !Objects.equals(stream.head().digest(), entry.digest())) {
                return null;
            }
        }
        if (receipt == null) {
            List<Target> replicas = plan.replicas().stream().map(Target::primary).toList();
            receipt = new QuorumReceipt(replicas, replicas.size(), shard.self(), shard.epoch());
        }
        return entry.siblings() == null ? null : new ReadOutcome.Read(entry.siblings(), receipt);
    }

    Failure quorumNotMet() {
        responses()
                .forEach((node, isVerified) ->
                        recordState(node, isVerified ? ReplicaState.OK : ReplicaState.UNVERIFIED));
        ReplicaSet uncovered = hasLostData() ? null : plan.uncoveredSet(responses());
        return uncovered == null
                ? round.quorumNotMet(Failure.Outcome.NOTHING_DONE)
                : uncovered.quorumNotMet(round::stateOf, _ -> true);
    }
}
