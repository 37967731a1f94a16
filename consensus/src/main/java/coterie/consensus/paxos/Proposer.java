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

    private final VoterContext seat;
    private final NodeId self;
    private final Generation generation;
    private final Log log;
    private final Acceptor acceptor;
    private final Learner learner;
    private final Enrolment enrolment;
    private final PendingProposals proposals;
    private final ElectionTimer leadership;
    private final LogSettings settings;
    private final RandomGenerator random;

    private Phase phase = Phase.FOLLOWING;
    private Ballot ballot = Ballot.NONE;
    private Ballot highestSeen = Ballot.NONE;
    private LogSlot slot = LogSlot.ZERO;
    private LogSlot preparedAt = LogSlot.ZERO;
    private long begunNanos;
    private long askedNanos;
    private Majority answers = new Majority(Voters.NOBODY);
    private @Nullable Vote highest;
    private @Nullable Entry inFlight;
    private boolean adopted;
    private LeadershipCheck confirmation;

    Proposer(VoterContext seat, Acceptor acceptor) {
        this.seat = seat;
        this.acceptor = acceptor;
        this.self = seat.self();
        this.generation = seat.generation();
        this.log = seat.log();
        this.learner = seat.learner();
        this.enrolment = seat.enrolment();
        this.proposals = seat.proposals();
        this.leadership = seat.leadership();
        this.settings = seat.settings();
        this.random = seat.random();
        this.confirmation = new LeadershipCheck(random, 0);
    }

    boolean isLeading() {
        return phase == Phase.LEADING;
    }

    /** The one that it uses, or used last. */
    Ballot ballot() {
        return ballot;
    }

    /**
     * Since when a majority has surely held to its ballot; null unless it leads and nothing stands
     * in the next slot that an earlier leader may have got chosen: other voters, say, who know that
     * and have chosen more since.
     */
    @Nullable Long confirmedSinceNanos() {
        return phase == Phase.LEADING && !adopted ? confirmation.sinceNanos() : null;
    }

    /** Does what it is time for. */
    void tick(EffectsBuilder turn) {
        switch (phase) {
            case FOLLOWING -> {
                if (enrolment.mayVote() && leadership.isDue(turn.nowNanos())) {
                    campaign(turn);
                }
            }
            case PREPARING -> {
                if (turn.nowNanos() - begunNanos >= settings.silenceNanos()) {
                    giveUp(LogEvent.CAMPAIGN_FAILED, turn);
                } else {
                    askAgain(turn);
                }
            }
            case LEADING -> {
                if (turn.nowNanos() - confirmation.sinceNanos() >= settings.silenceNanos()) {
                    giveUp(LogEvent.MAJORITY_LOST, turn);
                } else {
                    askAgain(turn);
                    if (turn.nowNanos() - confirmation.beganNanos() >= settings.heartbeatNanos()) {
                        askToConfirm(turn);
                    }
                }
            }
        }
    }

    /**
     * Tries to lead. Its own acceptor promises the ballot first: so it is on disk before anybody
     * hears of it, and no later life of this node uses it again.
     */
    private void campaign(EffectsBuilder turn) {
        Ballot above = Ballot.max(highestSeen, acceptor.promised());
        ballot = new Ballot(Math.addExact(above.round(), 1), self);
        acceptor.promise(ballot, turn);
        prepare(turn);
    }

    /** Phase 1, for the next slot and all after it in which the same voters vote. */
    private void prepare(EffectsBuilder turn) {
        phase = Phase.PREPARING;
        slot = log.next();
        preparedAt = slot;
        begunNanos = turn.nowNanos();
        answers = new Majority(log.voters());
        highest = null;
        inFlight = null;
        ask(turn);
    }

    void promised(NodeId voter, Promise promise, EffectsBuilder turn) {
        if (phase != Phase.PREPARING || isStale(promise)) {
            turn.mark(LogEvent.STALE_ANSWER);
            return;
        }
        Vote vote = promise.accepted();
        if (vote != null && (highest == null || highest.ballot().isBelow(vote.ballot()))) {
            highest = vote;
        }
        answers.add(voter, promise.incarnation());
        if (answers.isReached()) {
            lead(turn);
        }
    }

    private void lead(EffectsBuilder turn) {
        phase = Phase.LEADING;
        turn.mark(LogEvent.ELECTED);
        leadership.heard(self, turn.nowNanos());
        confirmation = new LeadershipCheck(random, begunNanos);
        adopted = highest != null;
        askToConfirm(turn);
        learner.announceLead(turn);
        if (highest != null) {
            turn.mark(LogEvent.ENTRY_ADOPTED);
            propose(highest.entry(), turn);
        } else if (log.voters().isBootstrapping()) {
            propose(admittingInitialMembers(), turn);
        }
    }

    /** The entry of slot 1: under which incarnations the founders' votes count from now on. */
    private Entry admittingInitialMembers() {
        Voters initialMembers = log.voters();
        Voters admitted = initialMembers;
        for (NodeId initialMember : initialMembers.nodes()) {
            long promised = answers.answered().getOrDefault(initialMember, Voters.UNKNOWN);
            long met = enrolment.incarnationOf(initialMember);
            admitted = admitted.with(initialMember, promised == Voters.UNKNOWN ? met : promised);
        }
        return new Entry.ChangeVoters(seat.nextId(), initialMembers, admitted);
    }

    /** Phase 2. */
    private void propose(Entry entry, EffectsBuilder turn) {
        inFlight = entry;
        answers = new Majority(log.voters());
        ask(turn);
    }

    private void ask(EffectsBuilder turn) {
        askedNanos = turn.nowNanos();
        if (phase == Phase.PREPARING) {
            turn.send(answers.missing(), new Prepare(generation, slot, ballot));
        } else if (inFlight != null) {
            turn.send(answers.missing(), new Accept(generation, slot, ballot, inFlight));
        }
    }

    private void askAgain(EffectsBuilder turn) {
        if (turn.nowNanos() - askedNanos >= settings.retryNanos()) {
            ask(turn);
        }
    }

    void accepted(NodeId voter, Accepted answer, EffectsBuilder turn) {
        Entry entry = inFlight;
        if (phase != Phase.LEADING || entry == null || isStale(answer)) {
            turn.mark(LogEvent.STALE_ANSWER);
            return;
        }
        answers.add(voter, answer.incarnation());
        if (answers.isReached()) {
            inFlight = null;
            SortedSet<NodeId> audience = learner.audience();
            learner.learn(entry, turn);
            audience.addAll(learner.audience());
            turn.send(audience, new Chosen(generation, slot, ballot, entry));
        }
    }

    private boolean isStale(PaxosMessage.PaxosResponse answer) {
        return !answer.ballot().equals(ballot) || !answer.slot().equals(slot);
    }

    void rejected(Refuse answer, EffectsBuilder turn) {
        highestSeen = Ballot.max(highestSeen, answer.promised());
        if (phase == Phase.FOLLOWING || !answer.ballot().equals(ballot)) {
            turn.mark(LogEvent.STALE_ANSWER);
        } else if (ballot.isBelow(answer.promised())) {
            giveUp(LogEvent.STEPPED_DOWN, turn);
        }
    }

    /** A voter has come back without its disk: the log must admit its new acceptor. */
    void unadmitted(NodeId voter, Unadmitted answer, EffectsBuilder turn) {
        if (phase == Phase.LEADING && !isStale(answer)) {
            Voters admitted = log.voters().with(voter, answer.incarnation());
            if (!proposals.changesTo(admitted)) {
                turn.mark(LogEvent.ADMISSION_ASKED);
                Entry change = new Entry.ChangeVoters(seat.nextId(), log.voters(), admitted);
                proposals.relay(change, turn.nowNanos() + settings.silenceNanos(), turn);
            }
        }
    }

    /** Somebody wants to be sure that this node leads, now or later. */
    void confirm(EffectsBuilder turn) {
        if (phase == Phase.LEADING && confirmation.mayBegin()) {
            askToConfirm(turn);
        }
    }

    /** Its own acceptor need not be asked: as soon as that promises more it leads no longer. */
    private void askToConfirm(EffectsBuilder turn) {
        confirmation.begin(log.voters(), turn.nowNanos());
        turn.send(
                log.voters().without(self).nodes(),
                new Confirm(generation, slot, ballot, confirmation.round()));
        confirm(self, acceptor.incarnation(), confirmation.round(), turn);
    }

    void confirmed(NodeId voter, Confirmed answer, EffectsBuilder turn) {
        if (phase == Phase.LEADING && answer.ballot().equals(ballot)) {
            confirm(voter, answer.incarnation(), answer.round(), turn);
        }
    }

    private void confirm(NodeId voter, long incarnation, long round, EffectsBuilder turn) {
        if (confirmation.add(voter, incarnation, round)) {
            if (!adopted) {
                turn.tell(
                        new LogNotification.LeadershipConfirmed(
                                ballot.round(), slot, confirmation.sinceNanos()));
            }
            if (confirmation.isWanted()) {
                askToConfirm(turn);
            }
        }
    }

    /** Goes on, after anything may have changed: the log, the voters, its acceptor's promise. */
    void resume(EffectsBuilder turn) {
        if (phase == Phase.FOLLOWING) {
            return;
        }
        if (ballot.isBelow(acceptor.promised()) || !enrolment.mayVote()) {
            turn.mark(LogEvent.STEPPED_DOWN);
            phase = Phase.FOLLOWING;
            leadership.lost(turn.nowNanos());
            return;
        }
        if (slot.isBefore(log.next())) {
            slot = log.next();
            inFlight = null;
            adopted = false;
            if (phase == Phase.PREPARING || preparedAt.isBefore(log.votersSince())) {
                turn.mark(LogEvent.PREPARED_ANEW);
                prepare(turn);
            }
        }
        Entry next = phase == Phase.LEADING && inFlight == null ? proposals.next(_ -> true) : null;
        if (next != null) {
            propose(next, turn);
        }
    }

    private void giveUp(LogEvent why, EffectsBuilder turn) {
        turn.mark(why);
        phase = Phase.FOLLOWING;
        leadership.failed(turn.nowNanos());
    }
}
