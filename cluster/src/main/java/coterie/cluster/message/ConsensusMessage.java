package coterie.cluster.message;

import coterie.cluster.paxos.PaxosCodec;
import coterie.consensus.LogMessage;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/**
 * A message of the metadata log's consensus protocol. It goes to a node's first shard. It is not
 * matched to a request, because the enclosed message says what it responds to.
 */
public record ConsensusMessage(Epoch epoch, LogMessage message) implements NodeMessage {

    @Override
    public void encode(Output out) {
        PaxosCodec.encode(message, out);
    }

    static ConsensusMessage decode(Epoch epoch, Input in) throws MalformedException {
        return new ConsensusMessage(epoch, PaxosCodec.decode(in));
    }
}
