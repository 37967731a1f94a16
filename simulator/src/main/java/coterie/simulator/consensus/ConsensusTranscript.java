package coterie.simulator.consensus;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.LogNode;
import coterie.consensus.member.StateWrite;
import coterie.consensus.paxos.PaxosMessage;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A small scripted cluster that records each message and action as a line of text. Messages take 1
 * ms and disk writes 5 ms. Heartbeats and a node's messages to itself are omitted.
 */
final class ConsensusTranscript implements ConsensusObserver {

    private static final long TIMEOUT_NANOS = 5_000 * ConsensusScenario.MILLIS;

    private final VirtualTime time = new VirtualTime();
    private final ConsensusCluster cluster;
    private final ConsensusChecker judge = new ConsensusChecker(time::nanos);
    private final Map<String, LogMessage> lastOfKind = new TreeMap<>();
    private final List<ProtocolTrace.Step> steps = new ArrayList<>();
    private final Map<String, Runnable> hidden = new TreeMap<>();
    private boolean recording;
    private long beganNanos;

    /**
     * Founders of whom n1 leads, since it was there first, and others that have yet to be made
     * voters.
     */
    ConsensusTranscript(
            LogProtocol protocol,
            int initialMembers,
            int joiners,
            long seed,
            ConsensusFault fault) {
        cluster =
                new ConsensusCluster(
                        protocol,
                        time,
                        initialMembers,
                        joiners,
                        ConsensusScenario.SETTINGS,
                        fault,
                        new SplittableRandom(seed),
                        this);
        cluster.network(0, ConsensusScenario.MILLIS, ConsensusScenario.MILLIS);
        cluster.hosts().forEach(host -> host.disk(5 * ConsensusScenario.MILLIS, true));
        cluster.host(1).start();
        pass(2_000);
        cluster.hosts().forEach(ConsensusHost::start);
        pass(3_000);
        awaitLead(1);
    }

    ConsensusHost host(int number) {
        return cluster.host(number);
    }

    ConsensusChecker judge() {
        return judge;
    }

    void drop(Predicate<LogMessage> some) {
        cluster.drop(some);
    }

    void cutOff(int number) {
        happened(host(number).self(), "is cut off");
        cluster.cutOff(Set.of(host(number).self()));
    }

    void heal() {
        line("", "the network is whole again");
        cluster.cutOff(Set.of());
    }

    /** Lets time pass until one of these nodes leads, and returns which. */
    int awaitLead(int... numbers) {
        for (int waited = 0; waited * ConsensusScenario.MILLIS < 10 * TIMEOUT_NANOS; waited++) {
            for (int number : numbers) {
                if (Objects.requireNonNull(host(number).node()).isLeading()) {
                    return number;
                }
            }
            pass(1);
        }
        throw new IllegalStateException("none of " + Arrays.toString(numbers) + " leads");
    }

    void record() {
        recording = true;
        beganNanos = time.nanos();
    }

    /** From now on a message takes so long. */
    void slow(long millis) {
        cluster.network(0, millis * ConsensusScenario.MILLIS, millis * ConsensusScenario.MILLIS);
    }

    void pass(long millis) {
        time.pass(millis);
    }

    void propose(int number, String command) {
        cluster.host(number)
                .propose(
                        node -> new Entry.Command(node.nextId(), Bytes.ofText(command)),
                        TIMEOUT_NANOS);
    }

    void replaceVoter(int number, int old, int other) {
        NodeId oldVoter = cluster.host(old).self();
        NodeId newVoter = cluster.host(other).self();
        cluster.host(number)
                .propose(
                        node ->
                                new Entry.ChangeVoters(
                                        node.nextId(),
                                        node.voters(),
                                        node.voters()
                                                .without(oldVoter)
                                                .with(newVoter, node.incarnationOf(newVoter))),
                        TIMEOUT_NANOS);
    }

    /** The whole of it, under a title. */
    ProtocolTrace play(String title) {
        List<ProtocolTrace.Step> ending = new ArrayList<>();
        for (ConsensusHost host : cluster.hosts()) {
            LogNode node = host.node();
            String state =
                    node == null
                            ? "is down"
                            : "has learned up to slot "
                                    + (node.next().number() - 1)
                                    + ", voters "
                                    + ConsensusFormatter.of(node.voters());
            ending.add(ProtocolTrace.Step.untimed(host.self().value(), state));
        }
        judge.violations()
                .forEach(violation ->
                        ending.add(ProtocolTrace.Step.untimed("", "BROKEN at " + violation)));
        return new ProtocolTrace(
                title, cluster.members.stream().map(NodeId::value).toList(), steps, ending);
    }

    private void line(String who, String what) {
        if (recording) {
            steps.add(ProtocolTrace.Step.at(time.nanos() - beganNanos, who, null, false, what));
        }
    }

    @Override
    public void decided(NodeId node, LogNotification.Learned chosen) {
        line(
                node.value(),
                "has slot " + chosen.slot() + " chosen: " + ConsensusFormatter.of(chosen.entry()));
    }

    @Override
    public void sent(NodeId from, NodeId to, LogMessage message, boolean lost) {
        boolean heartbeat =
                message instanceof PaxosMessage.Confirm
                        || message instanceof PaxosMessage.Confirmed
                        || HistoryFormatter.isHeartbeat(
                                message,
                                lastOfKind.put(from + " " + to + message.getClass(), message));
        if (!recording) {
            return;
        }
        ProtocolTrace.Step step =
                ProtocolTrace.Step.at(
                        time.nanos() - beganNanos,
                        from.value(),
                        to.value(),
                        lost,
                        ConsensusFormatter.of(message));
        int place = steps.size();
        if (heartbeat) {
            hidden.put(from + " " + to, () -> steps.add(place, step));
            return;
        }
        hidden.remove(from + " " + to);
        // A heartbeat that has found a gap is shown after all.
        Runnable request = hidden.remove(to + " " + from);
        if (request != null && HistoryFormatter.tellsOfGap(message)) {
            request.run();
        }
        steps.add(step);
    }

    @Override
    public void stored(NodeId node, StateWrite record) {
        line(node.value(), "stored: " + ConsensusFormatter.of(record));
    }

    @Override
    public void noticed(NodeId node, LogNotification notice, RecordingStateMachine ledger) {
        judge.noticed(node, notice, ledger);
        if (!(notice instanceof LogNotification.LeadershipConfirmed)) {
            line(node.value(), ConsensusFormatter.of(notice));
        }
    }

    @Override
    public void counted(NodeId node, LogEvent event) {

        if (event != LogEvent.STALE_ANSWER) {
            line(node.value(), "event " + event);
        }
    }

    @Override
    public void happened(NodeId node, String what) {
        line(node.value(), what);
    }

    @Override
    public void broke(NodeId node, RuntimeException why) {
        judge.broke(node, why);
    }
}
