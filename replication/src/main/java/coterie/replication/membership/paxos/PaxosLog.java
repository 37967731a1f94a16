package coterie.replication.membership.paxos;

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

    /** Whatever rare may happen, to be counted. */
    public static final List<Enum<?>> EVENTS = List.of(LogEvent.values());

    private PaxosLog() {}

    /**
     * What a node has on its disk that takes part from now on, and has never voted.
     *
     * @param snapshot with what it begins; {@link Snapshot#EMPTY} where it has heard of no log
     */
    public static LogState initialState(Snapshot snapshot, RandomGenerator random) {
        return DurableState.fresh(snapshot, DurableState.newIncarnation(random));
    }

    /**
     * A node's part, as it goes on from what its disk holds.
     *
     * @param stateMachine given the log's snapshot and entries at once, unless the node has yet to
     *     join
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
     * A new generation of the log, when most voters are gone permanently: see {@link
     * ForcedRecovery}.
     *
     * @param survivors what they have on their disks
     * @param voters who is to vote, survivors all
     * @param command with which the new generation begins
     * @return what each is to find on its disk in place of that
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
