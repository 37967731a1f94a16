package coterie.simulator.cluster;

import coterie.consensus.LogState;
import coterie.consensus.ReplicatedLog;
import coterie.consensus.Snapshot;
import coterie.consensus.StateMachine;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.LogNode;
import coterie.consensus.member.LogSettings;
import coterie.consensus.member.MemberMessage;
import coterie.consensus.paxos.PaxosMessage;
import coterie.replication.membership.ConsensusProtocol;
import coterie.replication.membership.paxos.DurableStateCodec;
import coterie.replication.membership.paxos.PaxosLog;
import coterie.replication.shard.Environment;
import coterie.replication.transport.message.ConsensusMessage;
import coterie.replication.transport.message.Message;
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
final class SimulatedLogs implements ConsensusProtocol {
    private final LogProtocol protocol;
    private final List<LogState> saved = new ArrayList<>();

    SimulatedLogs(LogProtocol protocol) {
        this.protocol = protocol;
    }

    @Override
    public ReplicatedLog open(
            NodeId self, LogState found, StateMachine machine, Environment environment) {
        return protocol == LogProtocol.PAXOS
                ? PAXOS.open(self, found, machine, environment)
                : new LogNode(
                        protocol,
                        self,
                        (DurableState) found,
                        machine,
                        LogSettings.DEFAULT,
                        environment.random(),
                        environment.nanos());
    }

    /** Where a machine keeps its part from now on, which begins with this snapshot. */
    StateDisk disk(Snapshot known, RandomGenerator random) {
        return new StateDisk(encode(PaxosLog.begin(known, random)));
    }

    @Override
    public byte[] encode(LogState state) {
        if (protocol == LogProtocol.PAXOS) {
            return PAXOS.encode(state);
        }
        saved.add(state);
        return ByteBuffer.allocate(Integer.BYTES).putInt(saved.size() - 1).array();
    }

    DurableState read(byte[] state) {
        try {
            return (DurableState)
                    (protocol == LogProtocol.PAXOS
                            ? DurableStateCodec.decode(state)
                            : saved.get(ByteBuffer.wrap(state).getInt()));
        } catch (MalformedException malformed) {
            throw new IllegalStateException("a node saves what cannot be read", malformed);
        }
    }

    static boolean hasCodec(Message message) {
        return !(message instanceof ConsensusMessage said)
                || said.message() instanceof PaxosMessage
                || said.message() instanceof MemberMessage;
    }
}
