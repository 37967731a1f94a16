package coterie.replication.cluster;

import coterie.consensus.Bytes;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.replication.agreed.AgreedCodec;
import coterie.replication.agreed.AgreedState;
import coterie.ring.NodeId;
import java.util.List;

/** Builds the initial snapshot and voter set of a new cluster's metadata log. */
public final class Founding {

    private Founding() {}

    /**
     * The log's beginning, the same for all founders who were told the same.
     *
     * @param initial the state before the first command
     * @param maxVoters an odd number
     */
    public static Snapshot snapshot(AgreedState initial, int maxVoters) {
        List<NodeId> initialMembers = List.copyOf(initial.membership().states().keySet());
        Bytes state = Bytes.copyOf(AgreedCodec.encode(initial));
        return Snapshot.initial(Voters.initial(voters(initialMembers, maxVoters)), state);
    }

    /** The largest odd number of them, up to the most; an even one bears no more failures. */
    static List<NodeId> voters(List<NodeId> initialMembers, int most) {
        int count = Math.min(most, initialMembers.size());
        return initialMembers.subList(0, count % 2 == 0 ? count - 1 : count);
    }
}
