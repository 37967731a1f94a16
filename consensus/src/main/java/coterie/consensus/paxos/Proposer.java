package coterie.consensus.paxos;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.Voters;
import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.ElectionTimer;
import coterie.consensus.member.Enrolment;
import coterie.consensus.member.Learner;
import coterie.consensus.member.Log;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.LogSettings;
import coterie.consensus.member.PendingProposals;
import coterie.consensus.member.VoterContext;
import coterie.consensus.paxos.PaxosMessage.Accept;
import coterie.consensus.paxos.PaxosMessage.Accepted;
import coterie.consensus.paxos.PaxosMessage.Chosen;
import coterie.consensus.paxos.PaxosMessage.Confirm;
import coterie.consensus.paxos.PaxosMessage.Confirmed;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import coterie.consensus.paxos.PaxosMessage.Promise;
import coterie.consensus.paxos.PaxosMessage.Refuse;
import coterie.consensus.paxos.PaxosMessage.Unadmitted;
import coterie.ring.NodeId;
import java.util.SortedSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The Paxos proposer of the log, which gets entries chosen one at a time.
 *
 * <p>It prepares a ballot once, and leads when a majority of the voters has promised it. Each entry
 * then takes one round trip ("Paxos Made Simple", §3). When the voters change, it prepares the same
 * ballot again, because a majority of the old voters need not be a majority of the new ones. After
 * losing leadership, it prepares a higher ballot.
 */
final class Proposer {

    private enum Phase {
        FOLLOWING,
        PREPARING,
        LEADING
    }

    private final VoterContext context;
    private final NodeId self;
    private final Generation generation;
    private final Log log;
    private final Acceptor acceptor;
    private final Learner learner;
    private final Enrolment enrolment;
    private final PendingProposals proposals;
    private final ElectionTimer electionTimer;
    private final LogSettings settings;
    private final RandomGenerator random;
    private final PreVote preVote;

    private Phase phase = Phase.FOLLOWING;
    private Ballot ballot = Ballot.NONE;
    private Ballot highestSeen = Ballot.NONE;
    private LogSlot slot = LogSlot.ZERO;
    private LogSlot preparedSlot = LogSlot.ZERO;
    private long prepareStartNanos;
    private long lastSentNanos;
    private Majority responses = new Majority(Voters.EMPTY);
    private @Nullable Vote highestVote;
    private @Nullable Entry inFlight;
    private boolean hasAdoptedEntry;
    private LeadershipCheck leadershipCheck;

    Proposer(VoterContext context, Acceptor acceptor) {
        this.context = context;
        this.acceptor = acceptor;
        this.self = context.self();
        this.generation = context.generation();
        this.log = context.log();
        this.learner = context.learner();
        this.enrolment = context.enrolment();
        this.proposals = context.proposals();
        this.electionTimer = context.electionTimer();
        this.settings = context.settings();
        this.random = context.random();
        this.preVote = new PreVote(context);
        this.leadershipCheck = new LeadershipCheck(random, 0);
    }

    boolean isLeading() {
        return phase == Phase.LEADING;
    }

    /** Returns the current or most recently used ballot. */
    Ballot ballot() {
        return ballot;
    }

    /** Runs the elections, timeouts, retries and heartbeats that are due. */
    void tick(EffectsBuilder effects) {
        switch (phase) {
            case FOLLOWING -> campaignIfSupported(effects);
            case PREPARING -> {
                if (effects.nowNanos() - prepareStartNanos >= settings.electionTimeoutNanos()) {
                    stepDown(LogEvent.CAMPAIGN_FAILED, effects);
                } else {
                    resendIfDue(effects);
                }
            }
            case LEADING -> {
                if (effects.nowNanos() - leadershipCheck.confirmedAtNanos()
                        >= settings.electionTimeoutNanos()) {
                    stepDown(LogEvent.MAJORITY_LOST, effects);
                } else {
                    resendIfDue(effects);
                    if (effects.nowNanos() - leadershipCheck.roundStartNanos()
                            >= settings.heartbeatNanos()) {
                        sendHeartbeats(effects);
                    }
                }
            }
        }
    }

    private void campaignIfSupported(EffectsBuilder effects) {
        if (!enrolment.canVote() || !electionTimer.isDue(effects.nowNanos())) {
            preVote.end();
        } else if (electionTimer.isTakingOver() || preVote.isWon(effects.nowNanos())) {
            preVote.end();
            campaign(effects);
        } else {
            preVote.ask(effects);
        }
    }

    void onPreVoteResponse(NodeId voter, EffectsBuilder effects) {
        if (phase == Phase.FOLLOWING) {
            preVote.onResponse(voter, effects.nowNanos());
            campaignIfSupported(effects);
        }
    }

    /**
     * Starts an election. The local acceptor promises the ballot first, so the ballot is on disk
     * before it is sent, and cannot be reused after a restart.
     */
    private void campaign(EffectsBuilder effects) {
        Ballot highestBallot = Ballot.max(highestSeen, acceptor.promised());
        ballot = new Ballot(Math.addExact(highestBallot.round(), 1), self);
        acceptor.promise(ballot, effects);
        prepare(effects);
    }

    /** Phase 1, for the next slot and all later slots until the voters change. */
    private void prepare(EffectsBuilder effects) {
        phase = Phase.PREPARING;
        slot = log.nextSlot();
        preparedSlot = slot;
        prepareStartNanos = effects.nowNanos();
        responses = new Majority(log.voters());
        highestVote = null;
        inFlight = null;
        sendRequests(effects);
    }

    void onPromise(NodeId voter, Promise promise, EffectsBuilder effects) {
        if (phase != Phase.PREPARING || isStale(promise)) {
            effects.recordEvent(LogEvent.STALE_ANSWER);
            return;
        }
        Vote vote = promise.accepted();
        if (vote != null && (highestVote == null || highestVote.ballot().isBelow(vote.ballot()))) {
            highestVote = vote;
        }
        responses.add(voter, promise.incarnation());
        if (responses.isReached()) {
            becomeLeader(effects);
        }
    }

    private void becomeLeader(EffectsBuilder effects) {
        phase = Phase.LEADING;
        effects.recordEvent(LogEvent.ELECTED);
        electionTimer.onLeaderMessage(self, effects.nowNanos());
        leadershipCheck = new LeadershipCheck(random, prepareStartNanos);
        hasAdoptedEntry = highestVote != null;
        sendHeartbeats(effects);
        learner.announceLeadership(effects);
        if (highestVote != null) {
            effects.recordEvent(LogEvent.ENTRY_ADOPTED);
            propose(highestVote.entry(), effects);
        } else if (log.voters().isBootstrapping()) {
            propose(bootstrapEntry(), effects);
        }
    }

    /** Returns the entry for slot 1, which admits the initial members' incarnations. */
    private Entry bootstrapEntry() {
        Voters initialMembers = log.voters();
        Voters admitted = initialMembers;
        for (NodeId initialMember : initialMembers.nodes()) {
            long promisedIncarnation =
                    responses.responders().getOrDefault(initialMember, Voters.UNKNOWN_INCARNATION);
            long lastKnownIncarnation = enrolment.incarnationOf(initialMember);
            admitted =
                    admitted.with(
                            initialMember,
                            promisedIncarnation == Voters.UNKNOWN_INCARNATION
                                    ? lastKnownIncarnation
                                    : promisedIncarnation);
        }
        return new Entry.ChangeVoters(context.newProposalId(), initialMembers, admitted);
    }

    /** Phase 2. */
    private void propose(Entry entry, EffectsBuilder effects) {
        inFlight = entry;
        responses = new Majority(log.voters());
        sendRequests(effects);
    }

    private void sendRequests(EffectsBuilder effects) {
        lastSentNanos = effects.nowNanos();
        if (phase == Phase.PREPARING) {
            effects.send(responses.pendingVoters(), new Prepare(generation, slot, ballot));
        } else if (inFlight != null) {
            effects.send(responses.pendingVoters(), new Accept(generation, slot, ballot, inFlight));
        }
    }

    private void resendIfDue(EffectsBuilder effects) {
        if (effects.nowNanos() - lastSentNanos >= settings.retryNanos()) {
            sendRequests(effects);
        }
    }

    void onAccepted(NodeId voter, Accepted response, EffectsBuilder effects) {
        Entry entry = inFlight;
        if (phase != Phase.LEADING || entry == null || isStale(response)) {
            effects.recordEvent(LogEvent.STALE_ANSWER);
            return;
        }
        responses.add(voter, response.incarnation());
        if (responses.isReached()) {
            inFlight = null;
            SortedSet<NodeId> recipients = learner.peers();
            learner.learn(entry, effects);
            recipients.addAll(learner.peers());
            effects.send(recipients, new Chosen(generation, slot, ballot, entry));
        }
    }

    private boolean isStale(PaxosMessage.PaxosResponse response) {
        return !response.ballot().equals(ballot) || !response.slot().equals(slot);
    }

    void onRejected(Refuse response, EffectsBuilder effects) {
        highestSeen = Ballot.max(highestSeen, response.promised());
        if (phase == Phase.FOLLOWING || !response.ballot().equals(ballot)) {
            effects.recordEvent(LogEvent.STALE_ANSWER);
        } else if (ballot.isBelow(response.promised())) {
            stepDown(LogEvent.STEPPED_DOWN, effects);
        }
    }

    /** Proposes to admit the new incarnation of a voter that has lost its state. */
    void onUnadmitted(NodeId voter, Unadmitted response, EffectsBuilder effects) {
        if (phase == Phase.LEADING && !isStale(response)) {
            Voters admitted = log.voters().with(voter, response.incarnation());
            if (!proposals.hasVoterChangeTo(admitted)) {
                effects.recordEvent(LogEvent.ADMISSION_ASKED);
                Entry change =
                        new Entry.ChangeVoters(context.newProposalId(), log.voters(), admitted);
                proposals.addWithoutNotification(
                        change, effects.nowNanos() + settings.electionTimeoutNanos(), effects);
            }
        }
    }

    /** Starts a heartbeat round, or queues one if a round is in progress. */
    void confirmLeadership(EffectsBuilder effects) {
        if (phase == Phase.LEADING && leadershipCheck.requestRound()) {
            sendHeartbeats(effects);
        }
    }

    /**
     * The local acceptor counts without a message, because this node steps down as soon as it
     * promises a higher ballot.
     */
    private void sendHeartbeats(EffectsBuilder effects) {
        leadershipCheck.startRound(log.voters(), effects.nowNanos());
        effects.send(
                log.voters().without(self).nodes(),
                new Confirm(generation, slot, ballot, leadershipCheck.round()));
        recordConfirmation(self, acceptor.incarnation(), leadershipCheck.round(), effects);
    }

    void onConfirmed(NodeId voter, Confirmed response, EffectsBuilder effects) {
        if (phase == Phase.LEADING && response.ballot().equals(ballot)) {
            recordConfirmation(voter, response.incarnation(), response.round(), effects);
        }
    }

    private void recordConfirmation(
            NodeId voter, long incarnation, long round, EffectsBuilder effects) {
        if (leadershipCheck.recordConfirmation(voter, incarnation, round)) {
            if (!hasAdoptedEntry) {
                effects.addNotification(
                        new LogNotification.LeadershipConfirmed(
                                ballot.round(), slot, leadershipCheck.confirmedAtNanos()));
            }
            if (leadershipCheck.isNextRoundRequested()) {
                sendHeartbeats(effects);
            }
        }
    }

    /**
     * Reacts to changes in the log, the voters or the local acceptor's promise, and proposes the
     * next pending entry.
     */
    void afterInput(EffectsBuilder effects) {
        if (phase == Phase.FOLLOWING) {
            return;
        }
        if (ballot.isBelow(acceptor.promised()) || !enrolment.canVote()) {
            effects.recordEvent(LogEvent.STEPPED_DOWN);
            phase = Phase.FOLLOWING;
            electionTimer.onPreempted(effects.nowNanos());
            return;
        }
        if (slot.isBefore(log.nextSlot())) {
            slot = log.nextSlot();
            inFlight = null;
            hasAdoptedEntry = false;
            if (phase == Phase.PREPARING || preparedSlot.isBefore(log.votersSince())) {
                effects.recordEvent(LogEvent.PREPARED_ANEW);
                prepare(effects);
            }
        }
        Entry nextEntry =
                phase == Phase.LEADING && inFlight == null ? proposals.nextToSend(_ -> true) : null;
        if (nextEntry != null) {
            propose(nextEntry, effects);
        }
    }

    private void stepDown(LogEvent reason, EffectsBuilder effects) {
        effects.recordEvent(reason);
        phase = Phase.FOLLOWING;
        electionTimer.backOff(effects.nowNanos());
    }
}
