package coterie.consensus.member;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What members say to each other whichever protocol decides. */
public sealed interface MemberMessage extends LogMessage {
    @Override
    default boolean asksForVote() {
        return false;
    }

    /** Propose this, please. Sent by the node that proposes it to the one that leads. */
    record Propose(Generation generation, Entry entry) implements MemberMessage {}

    /**
     * What was chosen from this slot on?
     *
     * @param slot the first that the sender has not learned
     * @param incarnation that of the sender's acceptor, for whoever makes voters of members
     */
    record CatchUp(Generation generation, LogSlot slot, long incarnation)
            implements MemberMessage {}

    /**
     * These were, a bounded number of bytes of them.
     *
     * @param slot that of the first
     * @param entries one a slot, possibly none
     * @param next the first slot that the sender has not learned
     * @param leader who leads, as far as the sender knows
     */
    record Entries(
            Generation generation,
            LogSlot slot,
            List<Entry> entries,
            LogSlot next,
            @Nullable NodeId leader)
            implements MemberMessage {
        /** Copies. */
        public Entries {
            entries = List.copyOf(entries);
        }
    }

    /** Too long ago: begin with this. */
    record Install(Snapshot snapshot) implements MemberMessage {
        @Override
        public Generation generation() {
            return snapshot.generation();
        }
    }

    /** A founder asks another: have you met me under any other incarnation? */
    record Enrol(Generation generation, long incarnation) implements MemberMessage {}

    /**
     * The answer, on disk.
     *
     * @param incarnation the one under which the asker is known from now on: its own, or an earlier
     *     one
     * @param own that of the sender
     */
    record Enrolled(Generation generation, long incarnation, long own) implements MemberMessage {}

    /** You are of a generation that is past. */
    record Superseded(Generation generation) implements MemberMessage {}
}
