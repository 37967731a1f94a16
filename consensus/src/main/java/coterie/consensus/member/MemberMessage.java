package coterie.consensus.member;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The log messages that are common to all consensus protocols. */
public sealed interface MemberMessage extends LogMessage {
    @Override
    default boolean isVoteRequest() {
        return false;
    }

    /** Forwards a proposal to the leader. */
    record Propose(Generation generation, Entry entry) implements MemberMessage {}

    /**
     * Requests the entries chosen from a slot on.
     *
     * @param slot the first slot that the sender has not learned
     * @param incarnation the incarnation of the sender's acceptor, needed to make it a voter
     */
    record CatchUp(Generation generation, LogSlot slot, long incarnation) implements MemberMessage {
        @Override
        public boolean isCatchUpRequest() {
            return true;
        }
    }

    /**
     * A batch of chosen entries, limited in bytes.
     *
     * @param slot the slot of the first entry
     * @param entries one entry per slot, possibly none
     * @param next the first slot that the sender has not learned
     * @param leader the leader, as far as the sender knows
     */
    record Entries(
            Generation generation,
            LogSlot slot,
            List<Entry> entries,
            LogSlot next,
            @Nullable NodeId leader)
            implements MemberMessage {
        public Entries {
            entries = List.copyOf(entries);
        }
    }

    /** A snapshot, sent in place of entries that have been truncated. */
    record Install(Snapshot snapshot) implements MemberMessage {
        @Override
        public Generation generation() {
            return snapshot.generation();
        }
    }

    /** Asks another initial member whether it has seen the sender under a different incarnation. */
    record Enrol(Generation generation, long incarnation) implements MemberMessage {}

    /**
     * The response to {@link Enrol}, sent once it is durable.
     *
     * @param incarnation the incarnation recorded for the requester: its current one, or an earlier
     *     one
     * @param senderIncarnation the sender's incarnation
     */
    record Enrolled(Generation generation, long incarnation, long senderIncarnation)
            implements MemberMessage {}

    /** Tells the recipient that its generation is obsolete. */
    record Superseded(Generation generation) implements MemberMessage {}
}
