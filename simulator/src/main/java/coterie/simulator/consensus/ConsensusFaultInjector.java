package coterie.simulator.consensus;

import coterie.consensus.Bytes;
import coterie.consensus.Effects;
import coterie.consensus.Entry;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.ProposalOutcome;
import coterie.consensus.Snapshot;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.MemberMessage.Install;
import coterie.consensus.member.StateWrite;
import coterie.consensus.member.VoterState;
import coterie.consensus.paxos.AcceptorState;
import coterie.consensus.paxos.Ballot;
import coterie.consensus.paxos.PaxosMessage.Accept;
import coterie.consensus.paxos.PaxosMessage.Accepted;
import coterie.consensus.paxos.PaxosMessage.Chosen;
import coterie.consensus.paxos.PaxosMessage.Confirm;
import coterie.consensus.paxos.PaxosMessage.Confirmed;
import coterie.consensus.paxos.PaxosMessage.CountedResponse;
import coterie.consensus.paxos.PaxosMessage.Promise;
import coterie.ring.NodeId;
import coterie.simulator.consensus.history.DiskIdentity;
import coterie.simulator.consensus.history.ItemId;
import coterie.simulator.consensus.raft.RaftMessage;
import coterie.simulator.consensus.raft.RaftState;
import coterie.simulator.consensus.zab.ZabMessage;
import coterie.simulator.consensus.zab.ZabState;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Injects a planted {@link ConsensusFault} into a {@link ConsensusHost}. */
final class ConsensusFaultInjector {

    /** Greater than the id of any real item. */
    static final ItemId MAX_ITEM_ID = new ItemId(Long.MAX_VALUE, 0);

    private final ConsensusFault fault;

    ConsensusFaultInjector(ConsensusFault fault) {
        this.fault = fault;
    }

    boolean sendsBeforePersist() {
        return fault == ConsensusFault.SENDS_BEFORE_PERSIST;
    }

    /** Returns the state with which a node starts on an empty disk. */
    DurableState alterFreshState(DurableState state) {
        return fault == ConsensusFault.SKIPS_ENROLMENT ? enrolled(state) : state;
    }

    /** Returns the state that a starting node reads from its disk. */
    DurableState alterRestartState(DurableState state) {
        VoterState votes =
                switch (state.votes()) {
                    case AcceptorState paxos ->
                            new AcceptorState(
                                    fault == ConsensusFault.FORGETS_PROMISE
                                            ? Ballot.NONE
                                            : paxos.promised(),
                                    fault == ConsensusFault.FORGETS_VOTE ? null : paxos.accepted());
                    case RaftState raft -> new RaftFaultInjector(fault).alterRestartState(raft);
                    case ZabState zab -> new ZabFaultInjector(fault).alterRestartState(zab);
                    default -> state.votes();
                };
        return state.with(new StateWrite.Voted(votes));
    }

    private static DurableState enrolled(DurableState state) {
        SortedMap<NodeId, Long> noIncarnations = new TreeMap<>();
        return new DurableState(
                state.incarnation(),
                true,
                noIncarnations,
                state.votes(),
                state.snapshot(),
                state.entries());
    }

    /** Returns null, for an empty disk, unless the fault preserves the incarnation. */
    @Nullable DurableState stateAfterWipe(DurableState lostState, Snapshot initial) {
        return fault == ConsensusFault.VOTES_WHEN_WIPED
                ? enrolled(DurableState.fresh(initial, lostState.incarnation()))
                : null;
    }

    LogMessage alterIncoming(LogMessage message) {
        return switch (message) {
            case Promise promise when fault == ConsensusFault.IGNORES_ACCEPTED ->
                    new Promise(
                            promise.generation(),
                            promise.slot(),
                            promise.ballot(),
                            promise.incarnation(),
                            null);
            case Chosen chosen
                    when fault == ConsensusFault.LEARNS_WRONG_ENTRY
                            && chosen.slot().number() % 7 == 5
                            && chosen.entry() instanceof Entry.Command command ->
                    new Chosen(
                            chosen.generation(),
                            chosen.slot(),
                            chosen.ballot(),
                            new Entry.Command(command.id(), Bytes.ofText("tampered")));
            case RaftMessage raft -> new RaftFaultInjector(fault).alterIncoming(raft);
            case ZabMessage zab -> new ZabFaultInjector(fault).alterIncoming(zab);
            default -> message;
        };
    }

    LogMessage alterOutgoing(LogMessage message) {
        return message instanceof Install(var snapshot)
                        && fault == ConsensusFault.SNAPSHOT_OMITS_PROPOSAL_IDS
                ? new Install(
                        new Snapshot(
                                snapshot.generation(),
                                snapshot.slot(),
                                snapshot.voters(),
                                List.of(),
                                snapshot.state()))
                : message;
    }

    /** Replaces the rejection of a request with a grant, if the fault calls for it. */
    Effects alterReply(LogMessage request, NodeId requester, long incarnation, Effects effects) {
        if (fault == ConsensusFault.NONE) {
            return effects;
        }
        List<LogMessage> replies =
                effects.afterPersist().sends().stream().map(Effects.Send::message).toList();
        DiskIdentity diskIdentity = new DiskIdentity(incarnation, true);
        LogMessage forgedGrant =
                switch (request) {
                    case Accept accept when fault == ConsensusFault.ACCEPTS_BELOW_PROMISE ->
                            new Accepted(
                                    accept.generation(),
                                    accept.slot(),
                                    accept.ballot(),
                                    incarnation);
                    case Confirm confirm when fault == ConsensusFault.CONFIRMS_ALWAYS ->
                            new Confirmed(
                                    confirm.generation(),
                                    confirm.slot(),
                                    confirm.ballot(),
                                    incarnation,
                                    confirm.round());
                    case RaftMessage raft ->
                            new RaftFaultInjector(fault).forgeGrant(raft, replies, diskIdentity);
                    case ZabMessage zab ->
                            new ZabFaultInjector(fault).forgeGrant(zab, replies, diskIdentity);
                    default -> null;
                };
        boolean granted = replies.stream().anyMatch(CountedResponse.class::isInstance);
        return forgedGrant == null || granted
                ? effects
                : new Effects(
                        effects.writes(),
                        new Effects.AfterPersist(
                                List.of(new Effects.Send(requester, forgedGrant)),
                                effects.afterPersist().notifications(),
                                effects.afterPersist().events()));
    }

    LogNotification alterNotification(LogNotification notification) {
        return notification instanceof ProposalOutcome.Unknown(var id)
                        && fault == ConsensusFault.REPORTS_UNKNOWN_AS_INEFFECTIVE
                ? new ProposalOutcome.Ineffective(id)
                : notification;
    }
}
