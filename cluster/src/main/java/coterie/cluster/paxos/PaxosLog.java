package coterie.cluster.paxos;

import coterie.consensus.Bytes;
import coterie.consensus.LogState;
import coterie.consensus.ReplicatedLog;
import coterie.consensus.Snapshot;
import coterie.consensus.StateMachine;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.LogNode;
import coterie.consensus.member.LogSettings;
import coterie.consensus.paxos.ForcedRecovery;
import coterie.consensus.paxos.Paxos;
import coterie.ring.NodeId;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Creates, opens and recovers a node's replica of the metadata log. Only this package knows that
 * the log uses Multi-Paxos.
 */
public final class PaxosLog {

    /** All events that the log can report, for registering their counters. */
    public static final List<Enum<?>> EVENTS = List.of(LogEvent.values());

    private PaxosLog() {}

    /**
     * Returns the durable state of a new participant that has never voted.
     *
     * @param snapshot the starting point, or {@link Snapshot#EMPTY} if the node has not received a
     *     log yet
     */
    public static LogState initialState(Snapshot snapshot, RandomGenerator random) {
        return DurableState.fresh(snapshot, DurableState.newIncarnation(random));
    }

    /**
     * Opens this node's replica of the log from its stored state.
     *
     * @param stateMachine immediately receives the log's snapshot and entries, unless the node has
     *     yet to join
     */
    public static ReplicatedLog open(
            NodeId self,
            LogState storedState,
            StateMachine stateMachine,
            RandomGenerator random,
            long nowNanos) {
        return new LogNode(
                Paxos::new,
                self,
                (DurableState) storedState,
                stateMachine,
                LogSettings.DEFAULT,
                random,
                nowNanos);
    }

    /**
     * Starts a new generation of the log after a majority of voters is permanently lost; see {@link
     * ForcedRecovery}.
     *
     * @param survivors the stored state of each surviving node
     * @param voters the new voters, which must all be survivors
     * @param command the first command of the new generation
     * @return the replacement state for each survivor
     */
    public static SortedMap<NodeId, LogState> recover(
            SortedMap<NodeId, LogState> survivors,
            Collection<NodeId> voters,
            Bytes command,
            RandomGenerator random) {
        SortedMap<NodeId, DurableState> states = new TreeMap<>();
        survivors.forEach((node, state) -> states.put(node, (DurableState) state));
        return new TreeMap<>(ForcedRecovery.recover(states, voters, List.of(command), random));
    }
}
