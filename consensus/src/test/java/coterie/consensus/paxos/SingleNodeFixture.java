package coterie.consensus.paxos;

import coterie.consensus.Bytes;
import coterie.consensus.Effects;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.Snapshot;
import coterie.consensus.StateMachine;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.LogNode;
import coterie.consensus.member.LogSettings;
import coterie.consensus.member.StateWrite;
import coterie.ring.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Runs one real node, n1, while the test acts as its peers. Writes are persisted immediately, and
 * the node's messages to itself are delivered immediately.
 */
final class SingleNodeFixture implements StateMachine {

    static final NodeId N1 = new NodeId("n1");
    static final NodeId N2 = new NodeId("n2");
    static final NodeId N3 = new NodeId("n3");
    static final NodeId NON_MEMBER = new NodeId("non-member");
    static final long INCARNATION = 0xa1;
    static final long PEER_INCARNATION = 0xb2;
    static final long NANOS_PER_MILLI = 1_000_000;

    final List<Effects.Send> sentMessages = new ArrayList<>();
    final List<LogNotification> notifications = new ArrayList<>();
    final List<Enum<?>> events = new ArrayList<>();
    final List<String> appliedCommands = new ArrayList<>();
    final LogNode node;
    DurableState durableState;
    long nowNanos;
    boolean peersSupportPreVotes = true;

    SingleNodeFixture(DurableState state) {
        this(state, LogSettings.DEFAULT);
    }

    SingleNodeFixture(DurableState state, LogSettings settings) {
        durableState = state;
        node =
                new LogNode(
                        Paxos::new, N1, state, this, settings, new SplittableRandom(1), nowNanos);
    }

    /** Returns the state of n1 with three admitted voters and an empty log. */
    static DurableState admittedVoterState() {
        Voters voters =
                Voters.EMPTY
                        .with(N1, INCARNATION)
                        .with(N2, PEER_INCARNATION)
                        .with(N3, PEER_INCARNATION + 1);
        return DurableState.fresh(Snapshot.initial(voters, Bytes.EMPTY), INCARNATION);
    }

    /** Returns the state of n1 as one of three initial members, before any contact between them. */
    static DurableState bootstrapState(long incarnation) {
        return DurableState.fresh(
                Snapshot.initial(Voters.initial(List.of(N1, N2, N3)), Bytes.EMPTY), incarnation);
    }

    static Entry.Command command(NodeId proposer, long number, String text) {
        return new Entry.Command(
                new ProposalId(proposer, number, LogSlot.ZERO), Bytes.ofText(text));
    }

    /** Clears the recorded messages, notifications and events. */
    SingleNodeFixture clearRecorded() {
        sentMessages.clear();
        notifications.clear();
        events.clear();
        return this;
    }

    SingleNodeFixture receive(NodeId from, LogMessage message) {
        execute(node.receive(from, message, nowNanos));
        return this;
    }

    SingleNodeFixture advanceMillis(long millis) {
        for (long remainingMillis = millis; remainingMillis > 0; remainingMillis -= 50) {
            nowNanos += 50 * NANOS_PER_MILLI;
            execute(node.tick(nowNanos));
        }
        return this;
    }

    void execute(Effects effects) {
        Deque<Effects> queue = new ArrayDeque<>(List.of(effects));
        while (!queue.isEmpty()) {
            Effects next = queue.removeFirst();
            next.writes().forEach(write -> durableState = durableState.with(write));
            notifications.addAll(next.afterPersist().notifications());
            events.addAll(next.afterPersist().events());
            for (Effects.Send send : next.afterPersist().sends()) {
                if (send.to().equals(N1)) {
                    queue.addLast(node.receive(N1, send.message(), nowNanos));
                } else if (peersSupportPreVotes
                        && send.message()
                                instanceof
                                PaxosMessage.Prepare(var generation, var slot, var ballot)
                        && ballot.isPreVote()) {
                    LogMessage support =
                            new PaxosMessage.Promise(
                                    generation, slot, ballot, node.incarnationOf(send.to()), null);
                    queue.addLast(node.receive(send.to(), support, nowNanos));
                } else {
                    sentMessages.add(send);
                }
            }
        }
    }

    List<LogMessage> sentTo(NodeId peer) {
        return sentMessages.stream()
                .filter(send -> send.to().equals(peer))
                .map(send -> send.message())
                .toList();
    }

    /** Advances time until the node campaigns, and elects it with a promise from n2. */
    SingleNodeFixture becomeLeader() {
        while (!node.isLeading()) {
            advanceMillis(50);
            for (LogMessage message : sentTo(N2)) {
                if (message instanceof PaxosMessage.Prepare prepare) {
                    receive(N2, promise(prepare.slot(), prepare.ballot()));
                    break;
                }
            }
        }
        return this;
    }

    static PaxosMessage.Promise promise(LogSlot slot, Ballot ballot) {
        return new PaxosMessage.Promise(Generation.FIRST, slot, ballot, PEER_INCARNATION, null);
    }

    static PaxosMessage.Accepted accepted(LogSlot slot, Ballot ballot) {
        return new PaxosMessage.Accepted(Generation.FIRST, slot, ballot, PEER_INCARNATION);
    }

    @Override
    public void apply(LogSlot slot, Bytes command) {
        appliedCommands.add(new String(command.toArray(), java.nio.charset.StandardCharsets.UTF_8));
    }

    @Override
    public Bytes snapshot() {
        return Bytes.ofText(String.join(",", appliedCommands));
    }

    @Override
    public void restore(Bytes snapshot) {
        appliedCommands.clear();
        appliedCommands.add(
                new String(snapshot.toArray(), java.nio.charset.StandardCharsets.UTF_8));
    }

    @Override
    public Collection<NodeId> members() {
        return List.of(N1, N2, N3);
    }

    Proposer proposer() {
        return ((Paxos) node.voter()).proposer();
    }

    Ballot ballot() {
        return proposer().ballot();
    }

    static StateWrite acceptorWrite(Ballot promised) {
        return new StateWrite.Voted(new AcceptorState(promised, null));
    }

    static StateWrite acceptorWrite(Vote vote) {
        return new StateWrite.Voted(new AcceptorState(vote.ballot(), vote));
    }
}
