package coterie.cluster.membership.log;

import coterie.cluster.environment.Environment;
import coterie.cluster.paxos.DurableStateCodec;
import coterie.cluster.paxos.PaxosLog;
import coterie.consensus.LogState;
import coterie.consensus.ReplicatedLog;
import coterie.consensus.StateMachine;
import coterie.ring.NodeId;

/** The consensus protocol behind the metadata log, and the encoding of its durable state. */
public interface ConsensusProtocol {
    /** The production protocol. Only the simulator uses others. */
    ConsensusProtocol PAXOS =
            new ConsensusProtocol() {
                @Override
                public ReplicatedLog open(
                        NodeId self,
                        LogState storedState,
                        StateMachine machine,
                        Environment environment) {
                    return PaxosLog.open(
                            self, storedState, machine, environment.random(), environment.nanos());
                }

                @Override
                public byte[] encode(LogState state) {
                    return DurableStateCodec.encode(state);
                }
            };

    /** Opens a node's replica of the log from its stored state. */
    ReplicatedLog open(
            NodeId self, LogState storedState, StateMachine machine, Environment environment);

    byte[] encode(LogState state);
}
