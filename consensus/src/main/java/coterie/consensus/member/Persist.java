package coterie.consensus.member;

import coterie.consensus.Entry;
import coterie.consensus.LogSlot;
import coterie.consensus.LogState;
import coterie.consensus.Snapshot;
import coterie.ring.NodeId;

/** Something to be made durable; {@link DurableState#with} says what it changes on disk. */
public sealed interface Persist extends LogState.Write {

    /** A new life of this node's consensus begins; nothing of an earlier one is kept. */
    record Began(DurableState state) implements Persist {}

    /** These take the place of the voter's earlier votes. */
    record Voted(Votes votes) implements Persist {}

    /** This was chosen; a vote of this slot is no longer needed. */
    record Chosen(LogSlot slot, Entry entry) implements Persist {}

    /**
     * A snapshot, one's own or a peer's, takes the place of the last one.
     *
     * @param keptFrom entries before this slot are dropped, and a vote that the snapshot covers
     */
    record Snapshotted(Snapshot snapshot, LogSlot keptFrom) implements Persist {}

    /** That founder was met under this incarnation. */
    record Noted(NodeId founder, long incarnation) implements Persist {}

    /** This founder may vote. */
    record Enrolled() implements Persist {}
}
