package coterie.consensus.member;

import coterie.consensus.Entry;
import coterie.consensus.LogSlot;
import coterie.consensus.LogState;
import coterie.consensus.Snapshot;
import coterie.ring.NodeId;

/** A change to a node's durable consensus state. {@link DurableState#with} defines its effect. */
public sealed interface StateWrite extends LogState.Write {

    /** Replaces the node's entire consensus state. */
    record StateReplaced(DurableState state) implements StateWrite {}

    /** Replaces the voter's earlier votes. */
    record Voted(VoterState votes) implements StateWrite {}

    /** Records a chosen entry. A vote in this slot is no longer needed. */
    record Chosen(LogSlot slot, Entry entry) implements StateWrite {}

    /**
     * Replaces the last snapshot with a local snapshot or one from a peer.
     *
     * @param firstRetainedSlot the first slot to retain; earlier entries are dropped, as is a vote
     *     that the snapshot covers
     */
    record Snapshotted(Snapshot snapshot, LogSlot firstRetainedSlot) implements StateWrite {}

    /** Records the incarnation under which an initial member was seen. */
    record IncarnationSeen(NodeId initialMember, long incarnation) implements StateWrite {}

    /** Records that this initial member may vote. */
    record Enrolled() implements StateWrite {}
}
