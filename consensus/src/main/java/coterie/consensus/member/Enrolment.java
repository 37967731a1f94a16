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
    private final SortedMap<NodeId, Long> firstIncarnations;
    private final SortedSet<NodeId> confirmedBy = new TreeSet<>();
    private final SortedMap<NodeId, Long> latestIncarnations = new TreeMap<>();
    private boolean enrolled;
    private long nextRetryNanos;

    Enrolment(NodeId self, DurableState state, Log log, LogSettings settings, long nowNanos) {
        this.self = self;
        this.state = state;
        this.log = log;
        this.settings = settings;
        this.firstIncarnations = new TreeMap<>(state.firstIncarnations());
        this.enrolled = state.enrolled();
        this.nextRetryNanos = nowNanos;
    }

    /** How many of the others must have met a founder under no other incarnation. */
    public static int requiredConfirmations(int initialMemberCount) {
        return (3 * (initialMemberCount - 1) + 3) / 4;
    }

    /**
     * Under which incarnation another founder spoke last; {@link Voters#UNKNOWN_INCARNATION} if it
     * did not.
     */
    public long incarnationOf(NodeId initialMember) {
        return latestIncarnations.getOrDefault(
                initialMember,
                firstIncarnations.getOrDefault(initialMember, Voters.UNKNOWN_INCARNATION));
    }

    /** Whether this node is a voter of the next slot, and its acceptor the one that counts. */
    public boolean canVote() {
        return isBootstrapping() ? enrolled : log.voters().admits(self, state.incarnation());
    }

    /** Whether this is the one incarnation of a founder that was let in. */
    public boolean isEnrolled() {
        return enrolled;
    }

    /**
     * The only incarnation of a founder that can ever be let in, where that takes this node's note;
     * else {@link Voters#UNKNOWN_INCARNATION}.
     */
    public long onlyPossibleIncarnationOf(NodeId initialMember) {
        int initialMemberCount = log.voters().size();
        return isBootstrapping()
                        && enrolled
                        && requiredConfirmations(initialMemberCount) == initialMemberCount - 1
                ? firstIncarnations.getOrDefault(initialMember, Voters.UNKNOWN_INCARNATION)
                : Voters.UNKNOWN_INCARNATION;
    }

    private boolean isBootstrapping() {
        return log.voters().contains(self) && log.voters().isBootstrapping();
    }

    /** Asks those that have not answered yet. */
    void tick(EffectsBuilder effects) {
        if (!enrolled && isBootstrapping() && effects.nowNanos() - nextRetryNanos >= 0) {
            nextRetryNanos = effects.nowNanos() + settings.retryNanos();
            enrolIfConfirmed(effects);
            for (NodeId initialMember : log.voters().nodes()) {
                if (!enrolled
                        && !initialMember.equals(self)
                        && !confirmedBy.contains(initialMember)) {
                    effects.send(initialMember, new Enrol(state.generation(), state.incarnation()));
                }
            }
        }
    }

    /** Another founder asks. */
    void onEnrolRequest(NodeId initialMember, Enrol request, EffectsBuilder effects) {
        if (!isBootstrapping() || !log.voters().contains(initialMember)) {
            effects.recordEvent(LogEvent.NOT_A_VOTER);
            return;
        }
        recordIncarnation(initialMember, request.incarnation(), effects);
        effects.send(
                initialMember,
                new Enrolled(
                        state.generation(),
                        firstIncarnations.getOrDefault(initialMember, Voters.UNKNOWN_INCARNATION),
                        state.incarnation()));
    }

    /** Another founder answers. */
    void onEnrolReply(NodeId initialMember, Enrolled reply, EffectsBuilder effects) {
        if (!isBootstrapping() || !log.voters().contains(initialMember)) {
            effects.recordEvent(LogEvent.STALE_ANSWER);
            return;
        }
        recordIncarnation(initialMember, reply.senderIncarnation(), effects);
        if (reply.incarnation() == state.incarnation()) {
            confirmedBy.add(initialMember);
            enrolIfConfirmed(effects);
        }
    }

    private void recordIncarnation(NodeId initialMember, long incarnation, EffectsBuilder effects) {
        latestIncarnations.put(initialMember, incarnation);
        Long firstIncarnation = firstIncarnations.putIfAbsent(initialMember, incarnation);
        if (firstIncarnation == null) {
            effects.persist(new StateWrite.IncarnationSeen(initialMember, incarnation));
        } else if (firstIncarnation != incarnation) {
            effects.recordEvent(LogEvent.ENROLMENT_REFUSED);
        }
    }

    private void enrolIfConfirmed(EffectsBuilder effects) {
        if (!enrolled && confirmedBy.size() >= requiredConfirmations(log.voters().size())) {
            enrolled = true;
            effects.persist(new StateWrite.Enrolled());
            effects.recordEvent(LogEvent.ENROLLED);
        }
    }
}
