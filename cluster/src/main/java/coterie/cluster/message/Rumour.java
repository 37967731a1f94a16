package coterie.cluster.message;

import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;

/**
 * A gossiped claim that a member is alive, suspect or dead.
 *
 * <p>Of two rumours about one member, the one with the higher incarnation wins, and with equal
 * incarnations the worse state wins (Das, Gupta, Motivala, "SWIM", DSN 2002, §4.2). This order is
 * total, so nodes that have received the same rumours agree, regardless of order and duplicates.
 *
 * @param member the subject of the rumour
 * @param state the claimed state
 * @param incarnation the member's incarnation number, which only the member raises, to refute a
 *     rumour
 * @param reporter the node that observed the state; for {@link State#ALIVE}, the member itself
 */
@SuppressWarnings("EnumOrdinal") // the enum is append-only, which a test enforces
public record Rumour(NodeId member, State state, long incarnation, NodeId reporter) {

    /**
     * The highest incarnation. Even at one increment per nanosecond, it takes a hundred days to
     * reach.
     */
    public static final long MAX_INCARNATION = (1L << 53) - 1;

    /** Ordered from best to worst. The ordinals go over the wire: append only. */
    public enum State {
        /** The member has announced that it is alive. */
        ALIVE,
        /** The member failed to reply to a ping, and can still refute the suspicion. */
        SUSPECT,
        /**
         * The member did not refute the suspicion in time. It is unreachable, but remains a member.
         */
        DEAD;

        private static final List<State> ALL = List.of(values());

        /**
         * An unknown state from a newer version counts as {@link #SUSPECT}, which the member can
         * refute.
         */
        static State of(int ordinal) {
            return ordinal < ALL.size() ? ALL.get(ordinal) : SUSPECT;
        }
    }

    private static final int MIN_BYTES = 1 + 2 + 1;

    /**
     * @throws IllegalArgumentException if the incarnation is out of range, or the state is {@code
     *     ALIVE} and the reporter is not the member itself
     */
    public Rumour {
        if (incarnation < 0 || incarnation > MAX_INCARNATION) {
            throw new IllegalArgumentException(
                    "incarnation " + incarnation + " of " + member + " is out of range");
        }
        if (state == State.ALIVE && !reporter.equals(member)) {
            throw new IllegalArgumentException(
                    "only " + member + " may report itself alive, not " + reporter);
        }
    }

    /** Creates a member's announcement that it is alive. */
    public static Rumour alive(NodeId member, long incarnation) {
        return new Rumour(member, State.ALIVE, incarnation, member);
    }

    /** Whether this rumour supersedes another rumour about the same member. */
    public boolean isNewerThan(Rumour other) {
        return incarnation != other.incarnation
                ? incarnation > other.incarnation
                : state.compareTo(other.state) > 0;
    }

    static void encode(Output out, List<Rumour> rumours) {
        out.varint(rumours.size());
        for (Rumour rumour : rumours) {
            out.u8(rumour.state.ordinal());
            MessageFields.putNode(out, rumour.member);
            out.varint(rumour.incarnation);
            if (rumour.state != State.ALIVE) {
                MessageFields.putNode(out, rumour.reporter);
            }
        }
    }

    static List<Rumour> decode(Input in) throws MalformedException {
        int count = in.count(MIN_BYTES);
        List<Rumour> rumours = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            State state = State.of(in.u8());
            NodeId member = MessageFields.readNode(in);
            long incarnation = in.varint();
            NodeId reporter = state == State.ALIVE ? member : MessageFields.readNode(in);
            rumours.add(new Rumour(member, state, incarnation, reporter));
        }
        return rumours;
    }
}
