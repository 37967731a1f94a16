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

    /** The maximum number of proposals that a node forwards to the leader at once. */
    private static final int MAX_FORWARDED_PROPOSALS = 16;

    private final NodeId self;
    private final DurableState initialState;
    private final LogSettings settings;
    private final RandomGenerator random;
    private final Log log = new Log();
    private final PendingProposals proposals;
    private final ElectionTimer electionTimer;
    private final Learner learner;
    private final VoterContext context;
    private final Enrolment enrolment;
    private final Voter voter;
    private final SortedMap<NodeId, Long> incarnations = new TreeMap<>();
    private long lastForwardNanos;

    Participant(
            Voter.Protocol protocol,
            NodeId self,
            DurableState state,
            StateMachine stateMachine,
            LogSettings settings,
            RandomGenerator random,
            long nowNanos) {
        this.self = self;
        this.initialState = state;
        this.settings = settings;
        this.random = random;
        this.lastForwardNanos = nowNanos;
        proposals = new PendingProposals(log, settings.maxPendingProposals());
        electionTimer = new ElectionTimer(settings, random, nowNanos);
        learner =
                new Learner(
                        self, state, log, stateMachine, proposals, electionTimer, settings, random);

        enrolment = new Enrolment(self, state, log, settings, nowNanos);
        context =
                new VoterContext(
                        self,
                        state.generation(),
                        state.incarnation(),
                        log,
                        learner,
                        enrolment,
                        proposals,
                        electionTimer,
                        settings,
                        random);
        voter = protocol.open(context, state);
    }

    Generation generation() {
        return initialState.generation();
    }

    Log log() {
        return log;
    }

    Voter voter() {
        return voter;
    }

    ProposalId newProposalId() {
        return context.newProposalId();
    }

    ElectionTimer electionTimer() {
        return electionTimer;
    }

    Learner learner() {
        return learner;
    }

    PendingProposals proposals() {
        return proposals;
    }

    boolean canVote() {
        return enrolment.canVote();
    }

    /** Returns the presumed leader, or null. */
    @Nullable NodeId leader(long nowNanos) {
        return voter.isLeading() ? self : electionTimer.leader(nowNanos);
    }

    /** Returns the member's last known incarnation, or {@link Voters#UNKNOWN_INCARNATION}. */
    long incarnationOf(NodeId member) {
        return member.equals(self)
                ? initialState.incarnation()
                : incarnations.getOrDefault(member, log.voters().incarnationOf(member));
    }

    void discardIncarnation(NodeId member) {
        incarnations.remove(member);
    }

    void tick(EffectsBuilder effects) {
        proposals.tick(effects);
        enrolment.tick(effects);
        voter.tick(effects);
        if (!voter.isLeading()) {
            learner.tick(leader(effects.nowNanos()), effects);
        }
        if (effects.nowNanos() - lastForwardNanos >= settings.retryNanos()) {
            forwardProposals(effects);
        }
        voter.afterInput(effects);
    }

    /**
     * A voter with an overdue heartbeat is not idle, because it needs frequent ticks to start an
     * election at its randomized time.
     */
    boolean isIdle(long nowNanos) {
        boolean isHeartbeatOverdue =
                canVote()
                        && !voter.isLeading()
                        && nowNanos - electionTimer.lastLeaderContactNanos()
                                >= 2 * settings.heartbeatNanos();
        return proposals.isEmpty() && leader(nowNanos) != null && !isHeartbeatOverdue;
    }

    /** Submits a proposal that originates at this node. */
    void propose(Entry entry, long deadlineNanos, EffectsBuilder effects) {
        proposals.addLocal(entry, deadlineNanos, effects);
        forwardProposals(effects);
        voter.afterInput(effects);
    }

    /**
     * Forwards local proposals to the leader. If no leader is known, a voter keeps them because it
     * may be elected itself, and a non-voter sends them to a random voter.
     */
    private void forwardProposals(EffectsBuilder effects) {
        lastForwardNanos = effects.nowNanos();
        NodeId leader = leader(effects.nowNanos());
        List<NodeId> voters = log.voters().without(self).nodes();
        NodeId target = leader;
        if (leader == null && !enrolment.canVote() && !voters.isEmpty()) {
            target = voters.get(random.nextInt(voters.size()));
        }
        if (target != null && !target.equals(self)) {
            for (Entry entry : proposals.localEntriesToForward(MAX_FORWARDED_PROPOSALS)) {
                effects.send(target, new Propose(generation(), entry));
            }
        }
    }

    void receive(NodeId from, LogMessage message, EffectsBuilder effects) {
        if (message instanceof MemberMessage memberMessage) {
            onMemberMessage(from, memberMessage, effects);
        } else {
            voter.receive(from, message, effects);
        }
        voter.afterInput(effects);
    }

    private void onMemberMessage(NodeId from, MemberMessage message, EffectsBuilder effects) {
        switch (message) {
            case Propose propose -> onForwardedProposal(from, propose.entry(), effects);
            case CatchUp catchUp -> {
                recordIncarnation(from, catchUp.incarnation());
                learner.sendMissingEntries(
                        from, catchUp.slot(), leader(effects.nowNanos()), effects);
            }
            case Entries entries -> learner.onEntries(from, entries, effects);
            case Install install -> learner.onInstall(from, install, effects);
            case Enrol enrol -> {
                if (LogSlot.FIRST.isBefore(log.nextSlot())) {
                    learner.sendMissingEntries(
                            from, LogSlot.FIRST, leader(effects.nowNanos()), effects);
                } else {
                    enrolment.onEnrolRequest(from, enrol, effects);
                }
            }
            case Enrolled enrolled -> enrolment.onEnrolReply(from, enrolled, effects);
            case Superseded _ -> effects.recordEvent(LogEvent.STALE_ANSWER);
        }
    }

    private void recordIncarnation(NodeId member, long incarnation) {
        if (learner.peers().contains(member)) {
            incarnations.put(member, incarnation);
            incarnations.keySet().retainAll(learner.peers());
        }
    }

    private void onForwardedProposal(NodeId from, Entry entry, EffectsBuilder effects) {
        SortedSet<NodeId> members = learner.peers();
        if (!entry.id().proposer().equals(from)) {
            effects.recordEvent(LogEvent.FORGED_PROPOSAL);
        } else if (!members.contains(from)) {
            effects.recordEvent(LogEvent.NOT_A_VOTER);
        } else if (voter.isLeading() || leader(effects.nowNanos()) == null) {
            long deadlineNanos = effects.nowNanos() + settings.electionTimeoutNanos();
            proposals.addWithoutNotification(entry, deadlineNanos, effects);
        } else {
            // Reply with the leader's id instead of forwarding. Two nodes that each consider the
            // other the leader would forward forever.
            learner.sendMissingEntries(from, log.nextSlot(), leader(effects.nowNanos()), effects);
        }
    }
}
