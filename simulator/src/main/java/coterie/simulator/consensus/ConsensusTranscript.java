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
    private final ConsensusChecker checker = new ConsensusChecker(time::nanos);
    private final Map<String, LogMessage> lastMessageByLinkAndType = new TreeMap<>();
    private final List<ProtocolTrace.Step> steps = new ArrayList<>();
    private final Map<String, Runnable> hiddenHeartbeats = new TreeMap<>();
    private boolean recording;
    private long recordingStartNanos;

    /**
     * Starts the initial members, and joiners that are not voters yet. n1 starts first, and so
     * becomes the leader.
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
        cluster.configureNetwork(0, ConsensusScenario.MILLIS, ConsensusScenario.MILLIS);
        cluster.hosts().forEach(host -> host.setSyncTime(5 * ConsensusScenario.MILLIS, true));
        cluster.host(1).start();
        advanceMillis(2_000);
        cluster.hosts().forEach(ConsensusHost::start);
        advanceMillis(3_000);
        awaitLeader(1);
    }

    ConsensusHost host(int number) {
        return cluster.host(number);
    }

    ConsensusChecker checker() {
        return checker;
    }

    void setDropFilter(Predicate<LogMessage> filter) {
        cluster.setDropFilter(filter);
    }

    void isolate(int number) {
        onHostAction(host(number).self(), "is cut off");
        cluster.partition(Set.of(host(number).self()));
    }

    void heal() {
        recordStep("", "the network is whole again");
        cluster.partition(Set.of());
    }

    /** Advances time until one of these nodes is the leader, and returns its number. */
    int awaitLeader(int... numbers) {
        for (int waited = 0; waited * ConsensusScenario.MILLIS < 10 * TIMEOUT_NANOS; waited++) {
            for (int number : numbers) {
                if (Objects.requireNonNull(host(number).node()).isLeading()) {
                    return number;
                }
            }
            advanceMillis(1);
        }
        throw new IllegalStateException(
                "none of " + Arrays.toString(numbers) + " became the leader");
    }

    void startRecording() {
        recording = true;
        recordingStartNanos = time.nanos();
    }

    void setMessageDelay(long millis) {
        cluster.configureNetwork(
                0, millis * ConsensusScenario.MILLIS, millis * ConsensusScenario.MILLIS);
    }

    void advanceMillis(long millis) {
        time.advanceMillis(millis);
    }

    void propose(int number, String command) {
        cluster.host(number)
                .propose(
                        node -> new Entry.Command(node.newProposalId(), Bytes.ofText(command)),
                        TIMEOUT_NANOS);
    }

    void replaceVoter(int number, int oldNumber, int newNumber) {
        NodeId oldVoter = cluster.host(oldNumber).self();
        NodeId newVoter = cluster.host(newNumber).self();
        cluster.host(number)
                .propose(
                        node ->
                                new Entry.ChangeVoters(
                                        node.newProposalId(),
                                        node.voters(),
                                        node.voters()
                                                .without(oldVoter)
                                                .with(newVoter, node.incarnationOf(newVoter))),
                        TIMEOUT_NANOS);
    }

    /** Returns the recorded steps, with the nodes' final states and any violations. */
    ProtocolTrace toTrace(String title) {
        List<ProtocolTrace.Step> finalStates = new ArrayList<>();
        for (ConsensusHost host : cluster.hosts()) {
            LogNode node = host.node();
            String state =
                    node == null
                            ? "is down"
                            : "has learned up to slot "
                                    + (node.nextSlot().number() - 1)
                                    + ", voters "
                                    + ConsensusFormatter.of(node.voters());
            finalStates.add(ProtocolTrace.Step.untimed(host.self().value(), state));
        }
        checker.violations()
                .forEach(violation ->
                        finalStates.add(ProtocolTrace.Step.untimed("", "BROKEN at " + violation)));
        return new ProtocolTrace(
                title, cluster.members.stream().map(NodeId::value).toList(), steps, finalStates);
    }

    private void recordStep(String participant, String text) {
        if (recording) {
            steps.add(
                    ProtocolTrace.Step.at(
                            time.nanos() - recordingStartNanos, participant, null, false, text));
        }
    }

    @Override
    public void onDecided(NodeId node, LogNotification.Learned chosen) {
        recordStep(
                node.value(),
                "has slot " + chosen.slot() + " chosen: " + ConsensusFormatter.of(chosen.entry()));
    }

    @Override
    public void onSent(NodeId from, NodeId to, LogMessage message, boolean lost) {
        boolean heartbeat =
                message instanceof PaxosMessage.Confirm
                        || message instanceof PaxosMessage.Confirmed
                        || HistoryFormatter.isHeartbeat(
                                message,
                                lastMessageByLinkAndType.put(
                                        from + " " + to + message.getClass(), message));
        if (!recording) {
            return;
        }
        ProtocolTrace.Step step =
                ProtocolTrace.Step.at(
                        time.nanos() - recordingStartNanos,
                        from.value(),
                        to.value(),
                        lost,
                        ConsensusFormatter.of(message));
        int index = steps.size();
        if (heartbeat) {
            hiddenHeartbeats.put(from + " " + to, () -> steps.add(index, step));
            return;
        }
        hiddenHeartbeats.remove(from + " " + to);
        // A hidden heartbeat is shown if its reply reports a gap in the log.
        Runnable showHeartbeat = hiddenHeartbeats.remove(to + " " + from);
        if (showHeartbeat != null && HistoryFormatter.reportsGap(message)) {
            showHeartbeat.run();
        }
        steps.add(step);
    }

    @Override
    public void onStored(NodeId node, StateWrite record) {
        recordStep(node.value(), "stored: " + ConsensusFormatter.of(record));
    }

    @Override
    public void onNotification(
            NodeId node, LogNotification notification, RecordingStateMachine stateMachine) {
        checker.onNotification(node, notification, stateMachine);
        if (!(notification instanceof LogNotification.LeadershipConfirmed)) {
            recordStep(node.value(), ConsensusFormatter.of(notification));
        }
    }

    @Override
    public void onEvent(NodeId node, LogEvent event) {

        if (event != LogEvent.STALE_ANSWER) {
            recordStep(node.value(), "event " + event);
        }
    }

    @Override
    public void onHostAction(NodeId node, String text) {
        recordStep(node.value(), text);
    }

    @Override
    public void onException(NodeId node, RuntimeException cause) {
        checker.onException(node, cause);
    }
}
