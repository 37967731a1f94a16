package coterie.consensus.member;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.StateMachine;
import coterie.consensus.Voters;
import coterie.consensus.member.MemberMessage.CatchUp;
import coterie.consensus.member.MemberMessage.Enrol;
import coterie.consensus.member.MemberMessage.Enrolled;
import coterie.consensus.member.MemberMessage.Entries;
import coterie.consensus.member.MemberMessage.Install;
import coterie.consensus.member.MemberMessage.Propose;
import coterie.consensus.member.MemberMessage.Superseded;
import coterie.ring.NodeId;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A node's learner, pending proposals and voter within one generation of the log. It dispatches
 * each message to the right one. An invalid message is counted and ignored.
 */
final class Participant {

    /** How many proposals a node sends at a time to the one that leads. */
    private static final int PROPOSALS_AT_A_TIME = 16;

    private final NodeId self;
    private final DurableState start;
    private final LogSettings settings;
    private final RandomGenerator random;
    private final Log log = new Log();
    private final PendingProposals proposals;
    private final ElectionTimer leadership;
    private final Learner learner;
    private final VoterContext seat;
    private final Enrolment enrolment;
    private final Voter voter;
    private final SortedMap<NodeId, Long> incarnations = new TreeMap<>();
    private long forwardNanos;

    Participant(
            Voter.Protocol protocol,
            NodeId self,
            DurableState state,
            StateMachine machine,
            LogSettings settings,
            RandomGenerator random,
            long nowNanos) {
        this.self = self;
        this.start = state;
        this.settings = settings;
        this.random = random;
        this.forwardNanos = nowNanos;
        proposals = new PendingProposals(log, settings.pendingProposals());
        leadership = new ElectionTimer(settings, random, nowNanos);
        learner = new Learner(self, state, log, machine, proposals, leadership, settings, random);

        enrolment = new Enrolment(self, state, log, settings, nowNanos);
        seat =
                new VoterContext(
                        self,
                        state.generation(),
                        state.incarnation(),
                        log,
                        learner,
                        enrolment,
                        proposals,
                        leadership,
                        settings,
                        random);
        voter = protocol.open(seat, state);
    }

    Generation generation() {
        return start.generation();
    }

    Log log() {
        return log;
    }

    Voter voter() {
        return voter;
    }

    ProposalId nextId() {
        return seat.nextId();
    }

    Learner learner() {
        return learner;
    }

    PendingProposals proposals() {
        return proposals;
    }

    boolean mayVote() {
        return enrolment.mayVote();
    }

    /** Who leads, as far as this node knows. */
    @Nullable NodeId leader(long nowNanos) {
        return voter.isLeading() ? self : leadership.leader(nowNanos);
    }

    /** Under which incarnation a member was last heard of; {@link Voters#UNKNOWN} if never. */
    long incarnationOf(NodeId member) {
        return member.equals(self)
                ? start.incarnation()
                : incarnations.getOrDefault(member, log.voters().incarnationOf(member));
    }

    void tick(EffectsBuilder turn) {
        proposals.tick(turn);
        enrolment.tick(turn);
        voter.tick(turn);
        if (!voter.isLeading()) {
            learner.tick(leader(turn.nowNanos()), turn);
        }
        if (turn.nowNanos() - forwardNanos >= settings.retryNanos()) {
            forward(turn);
        }
        voter.resume(turn);
    }

    /** A voter that misses a heartbeat may soon have to lead, at a moment drawn at random. */
    boolean isAtRest(long nowNanos) {
        boolean missesHeartbeat =
                mayVote()
                        && !voter.isLeading()
                        && nowNanos - leadership.heardNanos() >= 2 * settings.heartbeatNanos();
        return proposals.isEmpty() && leader(nowNanos) != null && !missesHeartbeat;
    }

    /** One of this node's own. */
    void propose(Entry entry, long deadlineNanos, EffectsBuilder turn) {
        proposals.add(entry, deadlineNanos, turn);
        forward(turn);
        voter.resume(turn);
    }

    /**
     * Sends what this node wants to see proposed to the one that leads; where none is known, a
     * voter waits until it has had time to lead itself, and others ask any voter.
     */
    private void forward(EffectsBuilder turn) {
        forwardNanos = turn.nowNanos();
        NodeId leader = leader(turn.nowNanos());
        List<NodeId> voters = log.voters().without(self).nodes();
        NodeId target = leader;
        if (leader == null && !enrolment.mayVote() && !voters.isEmpty()) {
            target = voters.get(random.nextInt(voters.size()));
        }
        if (target != null && !target.equals(self)) {
            for (Entry entry : proposals.own(PROPOSALS_AT_A_TIME)) {
                turn.send(target, new Propose(generation(), entry));
            }
        }
    }

    void receive(NodeId from, LogMessage message, EffectsBuilder turn) {
        if (message instanceof MemberMessage ofAll) {
            take(from, ofAll, turn);
        } else {
            voter.receive(from, message, turn);
        }
        voter.resume(turn);
    }

    private void take(NodeId from, MemberMessage message, EffectsBuilder turn) {
        switch (message) {
            case Propose propose -> proposed(from, propose.entry(), turn);
            case CatchUp catchUp -> {
                note(from, catchUp.incarnation());
                learner.teach(from, catchUp.slot(), leader(turn.nowNanos()), turn);
            }
            case Entries entries -> learner.entries(from, entries, turn);
            case Install install -> learner.install(from, install, turn);
            case Enrol enrol -> {
                if (LogSlot.FIRST.isBefore(log.next())) {
                    learner.teach(from, LogSlot.FIRST, leader(turn.nowNanos()), turn);
                } else {
                    enrolment.asked(from, enrol, turn);
                }
            }
            case Enrolled enrolled -> enrolment.answered(from, enrolled, turn);
            case Superseded _ -> turn.mark(LogEvent.STALE_ANSWER);
        }
    }

    private void note(NodeId member, long incarnation) {
        if (learner.audience().contains(member)) {
            incarnations.put(member, incarnation);
            incarnations.keySet().retainAll(learner.audience());
        }
    }

    private void proposed(NodeId from, Entry entry, EffectsBuilder turn) {
        SortedSet<NodeId> members = learner.audience();
        if (!entry.id().proposer().equals(from)) {
            turn.mark(LogEvent.FORGED_PROPOSAL);
        } else if (!members.contains(from)) {
            turn.mark(LogEvent.NOT_A_VOTER);
        } else if (voter.isLeading() || leader(turn.nowNanos()) == null) {
            long deadlineNanos = turn.nowNanos() + settings.silenceNanos();
            proposals.relay(entry, deadlineNanos, turn);
        } else {
            // Not sent on: two that each take the other for the leader would never stop.
            learner.teach(from, log.next(), leader(turn.nowNanos()), turn);
        }
    }
}
