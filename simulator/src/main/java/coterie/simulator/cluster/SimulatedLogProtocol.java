package coterie.simulator.cluster;

import coterie.cluster.environment.Environment;
import coterie.cluster.membership.log.ConsensusProtocol;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Message;
import coterie.cluster.paxos.DurableStateCodec;
import coterie.cluster.paxos.PaxosLog;
import coterie.consensus.LogState;
import coterie.consensus.ReplicatedLog;
import coterie.consensus.Snapshot;
import coterie.consensus.StateMachine;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.LogNode;
import coterie.consensus.member.LogSettings;
import coterie.consensus.member.MemberMessage;
import coterie.consensus.paxos.PaxosMessage;
import coterie.ring.NodeId;
import coterie.simulator.consensus.LogProtocol;
import coterie.storage.binary.MalformedException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Provides the consensus protocol of a simulated cluster's metadata log. Paxos uses its real
 * codecs. Raft and ZAB have none, so their encoded state is only a reference to the state object.
 */
final class SimulatedLogProtocol implements ConsensusProtocol {
    private final LogProtocol protocol;
    private final List<LogState> savedStates = new ArrayList<>();

    SimulatedLogProtocol(LogProtocol protocol) {
        this.protocol = protocol;
    }

    @Override
    public ReplicatedLog open(
            NodeId self, LogState storedState, StateMachine machine, Environment environment) {
        return protocol == LogProtocol.PAXOS
                ? PAXOS.open(self, storedState, machine, environment)
                : new LogNode(
                        protocol,
                        self,
                        (DurableState) storedState,
                        machine,
                        LogSettings.DEFAULT,
                        environment.random(),
                        environment.nanos());
    }

    /** Creates the disk for a machine's metadata log, initialised with the snapshot. */
    StateDisk createDisk(Snapshot snapshot, RandomGenerator random) {
        return new StateDisk(encode(PaxosLog.initialState(snapshot, random)));
    }

    @Override
    public byte[] encode(LogState state) {
        if (protocol == LogProtocol.PAXOS) {
            return PAXOS.encode(state);
        }
        savedStates.add(state);
        return ByteBuffer.allocate(Integer.BYTES).putInt(savedStates.size() - 1).array();
    }

    DurableState decode(byte[] state) {
        try {
            return (DurableState)
                    (protocol == LogProtocol.PAXOS
                            ? DurableStateCodec.decode(state)
                            : savedStates.get(ByteBuffer.wrap(state).getInt()));
        } catch (MalformedException malformed) {
            throw new IllegalStateException("the saved log state cannot be decoded", malformed);
        }
    }

    static boolean hasCodec(Message message) {
        return !(message instanceof ConsensusMessage consensus)
                || consensus.message() instanceof PaxosMessage
                || consensus.message() instanceof MemberMessage;
    }
}
