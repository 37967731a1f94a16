package coterie.consensus.member;

import coterie.consensus.Voters;
import coterie.consensus.member.MemberMessage.Enrol;
import coterie.consensus.member.MemberMessage.Enrolled;
import coterie.ring.NodeId;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The handshake that allows an initial member to vote in slot 1, before the log can define which
 * acceptors count.
 *
 * <p>An initial member with an empty disk cannot tell a first start from a lost disk, and thus a
 * lost vote. Before it votes, it therefore asks the other initial members whether they have seen it
 * under another incarnation. Each of them persists the first incarnation that it sees, and returns
 * that one. The member may vote once enough of them return its current incarnation. From slot 2 on
 * the log decides, because the entry in slot 1 lists the incarnations that count.
 */
public final class Enrolment {

    /*
     * Enough are three quarters of the n-1 others, rounded up.
     *
     * No two incarnations of a founder may both vote in slot 1 as long as fewer than a majority of
     * the founders have lost their disks. Suppose two of them were let in, each by its set of at
     * least 3(n-1)/4 others. At least (n-1)/2 are in both sets; each of those has noted the first
     * incarnation and later answered with the second, so it has lost its disk in between. With the
     * founder itself that makes (n-1)/2 + 1 which have, a majority.
     *
     * Fewer would not do. Among three, let n1 and n2 choose while n3 has never been up. Then n2
     * loses its disk and n1 goes away. To n2 and n3 this looks exactly as if n1 had never been up,
     * and they would choose again. So all of three, four of five or six of seven founders must have
     * met once before a log can begin.
     *
     * Whoever has learned slot 1 answers with what was chosen there, and notes nothing more.
     */

    private final NodeId self;
    private final DurableState state;
    private final Log log;
    private final LogSettings settings;
    private final SortedMap<NodeId, Long> notes;
    private final SortedSet<NodeId> known = new TreeSet<>();
    private final SortedMap<NodeId, Long> heard = new TreeMap<>();
    private boolean enrolled;
    private long askAgainNanos;

    Enrolment(NodeId self, DurableState state, Log log, LogSettings settings, long nowNanos) {
        this.self = self;
        this.state = state;
        this.log = log;
        this.settings = settings;
        this.notes = new TreeMap<>(state.notes());
        this.enrolled = state.enrolled();
        this.askAgainNanos = nowNanos;
    }

    /** How many of the others must have met a founder under no other incarnation. */
    public static int needed(int initialMembers) {
        return (3 * (initialMembers - 1) + 3) / 4;
    }

    /** Under which incarnation another founder spoke last; {@link Voters#UNKNOWN} if it did not. */
    public long incarnationOf(NodeId initialMember) {
        return heard.getOrDefault(initialMember, notes.getOrDefault(initialMember, Voters.UNKNOWN));
    }

    /** Whether this node is a voter of the next slot, and its acceptor the one that counts. */
    public boolean mayVote() {
        return isBootstrapping() ? enrolled : log.voters().admits(self, state.incarnation());
    }

    /** Whether this is the one incarnation of a founder that was let in. */
    public boolean isEnrolled() {
        return enrolled;
    }

    /**
     * The only incarnation of a founder that can ever be let in, where that takes this node's note;
     * else {@link Voters#UNKNOWN}.
     */
    public long onlyIncarnationOf(NodeId initialMember) {
        int initialMembers = log.voters().size();
        return isBootstrapping() && enrolled && needed(initialMembers) == initialMembers - 1
                ? notes.getOrDefault(initialMember, Voters.UNKNOWN)
                : Voters.UNKNOWN;
    }

    private boolean isBootstrapping() {
        return log.voters().contains(self) && log.voters().isBootstrapping();
    }

    /** Asks those that have not answered yet. */
    void tick(EffectsBuilder turn) {
        if (!enrolled && isBootstrapping() && turn.nowNanos() - askAgainNanos >= 0) {
            askAgainNanos = turn.nowNanos() + settings.retryNanos();
            letIn(turn);
            for (NodeId initialMember : log.voters().nodes()) {
                if (!enrolled && !initialMember.equals(self) && !known.contains(initialMember)) {
                    turn.send(initialMember, new Enrol(state.generation(), state.incarnation()));
                }
            }
        }
    }

    /** Another founder asks. */
    void asked(NodeId initialMember, Enrol request, EffectsBuilder turn) {
        if (!isBootstrapping() || !log.voters().contains(initialMember)) {
            turn.mark(LogEvent.NOT_A_VOTER);
            return;
        }
        meet(initialMember, request.incarnation(), turn);
        turn.send(
                initialMember,
                new Enrolled(
                        state.generation(),
                        notes.getOrDefault(initialMember, Voters.UNKNOWN),
                        state.incarnation()));
    }

    /** Another founder answers. */
    void answered(NodeId initialMember, Enrolled answer, EffectsBuilder turn) {
        if (!isBootstrapping() || !log.voters().contains(initialMember)) {
            turn.mark(LogEvent.STALE_ANSWER);
            return;
        }
        meet(initialMember, answer.own(), turn);
        if (answer.incarnation() == state.incarnation()) {
            known.add(initialMember);
            letIn(turn);
        }
    }

    private void meet(NodeId initialMember, long incarnation, EffectsBuilder turn) {
        heard.put(initialMember, incarnation);
        Long met = notes.putIfAbsent(initialMember, incarnation);
        if (met == null) {
            turn.persist(new StateWrite.Noted(initialMember, incarnation));
        } else if (met != incarnation) {
            turn.mark(LogEvent.ENROLMENT_REFUSED);
        }
    }

    private void letIn(EffectsBuilder turn) {
        if (!enrolled && known.size() >= needed(log.voters().size())) {
            enrolled = true;
            turn.persist(new StateWrite.Enrolled());
            turn.mark(LogEvent.ENROLLED);
        }
    }
}
