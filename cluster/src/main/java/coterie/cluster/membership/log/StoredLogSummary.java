package coterie.cluster.membership.log;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.paxos.PaxosLog;
import coterie.consensus.Generation;
import coterie.consensus.LogState;
import coterie.consensus.ReplicatedLog;
import coterie.consensus.Voters;
import coterie.ring.NodeId;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A summary of the metadata log as stored on a stopped node.
 *
 * @param generation the generation of the stored log
 * @param entryCount how many entries of that generation the node has learned
 * @param voters the voters for the next entry, as far as the node knows
 * @param mayVote whether its own vote would count
 * @param state the cluster metadata, or null if the node has no log
 */
public record StoredLogSummary(
        Generation generation,
        long entryCount,
        Voters voters,
        boolean mayVote,
        @Nullable ClusterMetadata state) {

    /**
     * Summarizes a node's stored log state.
     *
     * @param random needed to open the log, but does not affect the result
     */
    public static StoredLogSummary of(NodeId node, LogState storedState, RandomGenerator random) {
        MetadataStateMachine stateMachine = new MetadataStateMachine(_ -> {});
        ReplicatedLog replicatedLog =
                PaxosLog.open(node, storedState, stateMachine, random, /* nowNanos= */ 0);
        return new StoredLogSummary(
                storedState.generation(),
                replicatedLog.nextSlot().number() - 1,
                replicatedLog.voters(),
                replicatedLog.canVote(),
                stateMachine.state());
    }
}
