package coterie.replication.transport.message;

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
@SuppressWarnings("EnumOrdinal") // the enum promises to be appended to only, and a test holds it
public record Rumour(NodeId member, State state, long incarnation, NodeId reporter) {

    /** The highest incarnation. At one a nanosecond it lasts for a hundred days. */
    public static final long MAX_INCARNATION = (1L << 53) - 1;

    /** From good to bad. The ordinals go over the wire: append only. */
    public enum State {
        /** It says so itself. */
        ALIVE,
        /** It did not answer somebody, and may still refute that. */
        SUSPECT,
        /** It did not refute it in time. It cannot be reached, but it is a member all the same. */
        DEAD;

        private static final List<State> ALL = List.of(values());

        /** What a newer version says is taken for a doubt, which the member may refute. */
        static State of(int ordinal) {
            return ordinal < ALL.size() ? ALL.get(ordinal) : SUSPECT;
        }
    }

    private static final int MIN_BYTES = 1 + 2 + 1;

    /**
     * @throws IllegalArgumentException where the incarnation is out of range, or an alive one is
     *     not by its member
     */
    public Rumour {
        if (incarnation < 0 || incarnation > MAX_INCARNATION) {
            throw new IllegalArgumentException("incarnation " + incarnation + " of " + member);
        }
        if (state == State.ALIVE && !reporter.equals(member)) {
            throw new IllegalArgumentException(reporter + " says that " + member + " is alive");
        }
    }

    /** A member's own claim. */
    public static Rumour alive(NodeId member, long incarnation) {
        return new Rumour(member, State.ALIVE, incarnation, member);
    }

    /** Whether this one replaces the other one of the same member. */
    public boolean isNewerThan(Rumour other) {
        return incarnation != other.incarnation
                ? incarnation > other.incarnation
                : state.compareTo(other.state) > 0;
    }

    /** Appends the rumours that a message brings. */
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
