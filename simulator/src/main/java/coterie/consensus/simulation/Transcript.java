package coterie.consensus.simulation;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.LogMessage;
import coterie.consensus.Notice;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.LogNode;
import coterie.consensus.member.Persist;
import coterie.consensus.paxos.PaxosMessage;
import coterie.ring.NodeId;
import coterie.simulator.VirtualTime;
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
final class Transcript implements Witness {

    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;

    private final VirtualTime time = new VirtualTime();
    private final Cluster cluster;
    private final Judge judge = new Judge(time::nanos);
    private final Map<String, LogMessage> lastOfKind = new TreeMap<>();
    private final List<Play.Step> steps = new ArrayList<>();
    private final Map<String, Runnable> hidden = new TreeMap<>();
    private boolean recording;
    private long beganNanos;

    /**
     * Founders of whom n1 leads, since it was there first, and others that have yet to be made
     * voters.
     */
    Transcript(LogProtocol protocol, int initialMembers, int joiners, long seed, Fault fault) {
        cluster =
                new Cluster(
                        protocol,
                        time,
                        initialMembers,
                        joiners,
                        Scenario.SETTINGS,
                        fault,
                        new SplittableRandom(seed),
                        this);
        cluster.network(0, Scenario.MILLIS, Scenario.MILLIS);
        cluster.hosts().forEach(host -> host.disk(5 * Scenario.MILLIS, true));
        cluster.host(1).start();
        pass(2_000);
        cluster.hosts().forEach(Host::start);
        pass(3_000);
        awaitLead(1);
    }

    Host host(int number) {
        return cluster.host(number);
    }

    Judge judge() {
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
        for (int waited = 0; waited * Scenario.MILLIS < 10 * TIMEOUT_NANOS; waited++) {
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
        cluster.network(0, millis * Scenario.MILLIS, millis * Scenario.MILLIS);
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
    Play play(String title) {
        List<Play.Step> ending = new ArrayList<>();
        for (Host host : cluster.hosts()) {
            LogNode node = host.node();
            String state =
                    node == null
                            ? "is down"
                            : "has learned up to slot "
                                    + (node.next().number() - 1)
                                    + ", voters "
                                    + Shorthand.of(node.voters());
            ending.add(Play.Step.untimed(host.self().value(), state));
        }
        judge.violations()
                .forEach(violation -> ending.add(Play.Step.untimed("", "BROKEN at " + violation)));
        return new Play(title, cluster.members.stream().map(NodeId::value).toList(), steps, ending);
    }

    private void line(String who, String what) {
        if (recording) {
            steps.add(Play.Step.at(time.nanos() - beganNanos, who, null, false, what));
        }
    }

    @Override
    public void decided(NodeId node, Notice.Learned chosen) {
        line(
                node.value(),
                "has slot " + chosen.slot() + " chosen: " + Shorthand.of(chosen.entry()));
    }

    @Override
    public void sent(NodeId from, NodeId to, LogMessage message, boolean lost) {
        boolean heartbeat =
                message instanceof PaxosMessage.Confirm
                        || message instanceof PaxosMessage.Confirmed
                        || HistoryShorthand.isHeartbeat(
                                message,
                                lastOfKind.put(from + " " + to + message.getClass(), message));
        if (!recording) {
            return;
        }
        Play.Step step =
                Play.Step.at(
                        time.nanos() - beganNanos,
                        from.value(),
                        to.value(),
                        lost,
                        Shorthand.of(message));
        int place = steps.size();
        if (heartbeat) {
            hidden.put(from + " " + to, () -> steps.add(place, step));
            return;
        }
        hidden.remove(from + " " + to);
        // A heartbeat that has found a gap is shown after all.
        Runnable request = hidden.remove(to + " " + from);
        if (request != null && HistoryShorthand.tellsOfGap(message)) {
            request.run();
        }
        steps.add(step);
    }

    @Override
    public void stored(NodeId node, Persist record) {
        line(node.value(), "stored: " + Shorthand.of(record));
    }

    @Override
    public void noticed(NodeId node, Notice notice, Ledger ledger) {
        judge.noticed(node, notice, ledger);
        if (!(notice instanceof Notice.LeadershipConfirmed)) {
            line(node.value(), Shorthand.of(notice));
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
