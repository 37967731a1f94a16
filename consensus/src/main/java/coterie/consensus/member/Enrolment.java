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
 * The handshake that allows an initial member to vote in slot 1, before the log can define whose
 * votes count.
 *
 * <p>An initial member with an empty disk does not know whether it is starting for the first time,
 * or has lost its disk and with it a vote. Before it votes, it therefore asks the other initial
 * members whether they have seen it under another incarnation (the random id of its disk). Each of
 * them persists the first incarnation that it sees, and always replies with that one. The member
 * may vote once enough replies match its current incarnation. Later slots need no handshake,
 * because the entry in slot 1 lists the admitted incarnations.
 */
public final class Enrolment {

    /*
     * A member needs confirmations from three quarters of the other n-1 initial members, rounded
     * up. This ensures that two incarnations of one member cannot both vote in slot 1, unless a
     * majority of the initial members lose their disks. Proof: suppose that both enrolled, each
     * confirmed by at least 3(n-1)/4 peers. At least (n-1)/2 peers confirmed both, so each of those
     * lost its disk in between. Together with the member itself, that is (n-1)/2 + 1 lost disks, a
     * majority. A lower threshold is unsafe. With three members, suppose that n1 and n2 choose an
     * entry before n3 first starts. Then n2 loses its disk and n1 goes down. To n2 and n3, it looks
     * as if n1 never started, so they would choose a second entry. Therefore 3 of 3, 4 of 5 or 6 of
     * 7 initial members must connect once before the log can start. A node that has learned slot 1
     * replies with the chosen entry, and records no more incarnations.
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

    /** Returns the number of other initial members that must confirm a member's incarnation. */
    public static int requiredConfirmations(int initialMemberCount) {
        return (3 * (initialMemberCount - 1) + 3) / 4;
    }

    /**
     * Returns the last known incarnation of another initial member, or {@link
     * Voters#UNKNOWN_INCARNATION}.
     */
    public long incarnationOf(NodeId initialMember) {
        return latestIncarnations.getOrDefault(
                initialMember,
                firstIncarnations.getOrDefault(initialMember, Voters.UNKNOWN_INCARNATION));
    }

    /**
     * Whether this node is a voter of the next slot, and its current incarnation is enrolled or
     * admitted.
     */
    public boolean canVote() {
        return isBootstrapping() ? enrolled : log.voters().admits(self, state.incarnation());
    }

    /** Whether enough initial members have confirmed this node's incarnation. */
    public boolean isEnrolled() {
        return enrolled;
    }

    /**
     * If enrolment needs a confirmation from every peer, a member can only enrol under the
     * incarnation that this node recorded first. Returns that incarnation if this node is enrolled
     * and still bootstrapping, and otherwise {@link Voters#UNKNOWN_INCARNATION}.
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

    /** Resends the request to the initial members that have not confirmed yet. */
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
