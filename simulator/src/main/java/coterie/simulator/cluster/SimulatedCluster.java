package coterie.simulator.cluster;

import coterie.consensus.Snapshot;
import coterie.replication.membership.BootstrapSnapshot;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.membership.metadata.LeaseMetadata;
import coterie.replication.membership.metadata.MemberAddress;
import coterie.replication.shard.Event;
import coterie.replication.testkit.Clock;
import coterie.replication.testkit.Network;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.storage.CoordinatedWrite;
import coterie.storage.StoredRecord;
import coterie.storage.version.Dot;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The state of a cluster simulation: the machines, the network, and the true history of every key.
 */
final class SimulatedCluster {

    private static final int MAX_COPIES = 3;

    private final Scenario scenario;
    private final TracedScheduler schedule;
    private final NodeObserver narrator;
    private final Violations findings;
    private final Network network;
    private double breakage;
    private final Map<NodeId, Machine> machines = new TreeMap<>();
    private final Map<Key, KeyHistory> histories = new TreeMap<>();
    private final Map<Key, KeyGuarantees> promises = new TreeMap<>();
    private final HintChecker keptHints = new HintChecker(this);
    private final MetadataLogChecker chronicle;
    private final SimulatedLogs logs;
    private final JoinSimulator doorkeeper;
    private final List<Consumer<NodeId>> onIssue = new ArrayList<>();
    private final Map<Event, Integer> marks = new EnumMap<>(Event.class);
    private final Set<CoverageEvent> mishaps = EnumSet.noneOf(CoverageEvent.class);
    private BooleanSupplier changing = () -> false;
    private BooleanSupplier plotted = () -> false;
    private Interceptor interceptor = Interceptor.NONE;
    private boolean hasStrongKeys;
    private boolean healing;
    private int answered;
    private int failed;

    SimulatedCluster(
            Scenario scenario,
            TracedScheduler schedule,
            SplittableRandom random,
            NodeObserver narrator) {
        this.scenario = scenario;
        this.schedule = schedule;
        this.narrator = narrator;
        this.findings = new Violations(schedule);
        this.network = new Network(schedule.time(), random.split());
        setWeather(scenario.weather());
        IssuedDots issued = new IssuedDots(findings);
        for (Key key : scenario.keys()) {
            KeyHistory history = new KeyHistory(key, findings, issued);
            histories.put(key, history);
            promises.put(key, new KeyGuarantees(history, findings));
        }
        this.doorkeeper = new JoinSimulator(this, new SplittableRandom(scenario.seed() ^ 0xD0_08));
        List<NodeId> nodes = scenario.nodes();
        for (int i = 0; i < nodes.size(); i++) {
            addMachine(nodes.get(i), scenario.shards().get(i), random.split());
        }
        ClusterMetadata initial = ClusterMetadata.initial(scenario.ring(), addresses(nodes));
        if (scenario.turnover().agreed()) {
            long lease = scenario.turnover().leaseNanos();
            initial = initial.with(new LeaseMetadata(lease, lease));
        }
        int voters = scenario.turnover().voters();
        Snapshot first = BootstrapSnapshot.snapshot(initial, voters);
        this.logs = new SimulatedLogs(scenario.turnover().log());
        this.chronicle = new MetadataLogChecker(findings, initial, first.voters());
        if (scenario.turnover().agreed()) {
            for (NodeId node : nodes) {
                machine(node).keepAgreement(logs.disk(first, random));
            }
        }
    }

    private static Map<NodeId, MemberAddress> addresses(List<NodeId> nodes) {
        Map<NodeId, MemberAddress> addresses = new TreeMap<>();
        nodes.forEach(node -> addresses.put(node, address(node)));
        return addresses;
    }

    /** Where a node is found, though nobody here looks for it there. */
    static MemberAddress address(NodeId node) {
        return new MemberAddress(new HostPort(node.value(), 1), null);
    }

    /** Another machine, with empty disks, on which nothing runs yet. */
    Machine addMachine(NodeId id, int shards, SplittableRandom random) {
        MembershipChurn turnover = scenario.turnover();
        Clock clock = turnover.agreed() ? new Clock(turnover.drift(random)) : Clock.RIGHT;
        Machine machine = new Machine(this, id, shards, random, clock);
        machines.put(id, machine);
        return machine;
    }

    void happened(NodeId node, Event event) {
        marks.merge(event, 1, Integer::sum);
        schedule.note(node + " event", event.name());
        narrator.happened(node, event);
        findings.require(
                event != Event.REPLICAS_DIVERGED,
                Rule.NO_NODE_BREAKS,
                "two replicas tell different truths");
        findings.require(
                event != Event.FOLDER_ROLLED_BACK || machine(node).mayBeAccused(),
                Rule.NO_FALSE_ACCUSATION,
                node + " takes its data directory for restored");
    }

    void befell(CoverageEvent mishap) {
        mishaps.add(mishap);
    }

    /** A client has its answer. */
    void answered(boolean failure) {
        answered++;
        failed += failure ? 1 : 0;
    }

    /** How many requests were answered. */
    int answered() {
        return answered;
    }

    /** How many of them failed. */
    int failed() {
        return failed;
    }

    /** The listener hears of every node that gives a write its dot, at that moment. */
    void onIssue(Consumer<NodeId> listener) {
        onIssue.add(listener);
    }

    /** A node has given a write its dot, and stores this record. */
    void issued(NodeId node, Key key, CoordinatedWrite write, StoredRecord record) {
        history(key).issued(node, write, record, schedule.now());
        onIssue.forEach(listener -> listener.accept(node));
    }

    /** The first n nodes of the key's preference list, or all that there are. */
    List<NodeId> primaries(Key key, int n) {
        Ring ring = ring();
        return ring.preferenceList(ring.partitioner().of(key), Math.min(n, ring.members().size()))
                .primaries();
    }

    Machine machine(NodeId id) {
        Machine machine = machines.get(id);
        if (machine == null) {
            throw new IllegalArgumentException("no machine " + id);
        }
        return machine;
    }

    /** Those in use, in the order of their names. */
    List<Machine> machines() {
        return machines.values().stream().filter(machine -> !machine.isRetired()).toList();
    }

    /** The nodes on them. */
    List<NodeId> nodes() {
        return machines().stream().map(Machine::id).toList();
    }

    /** All for whom a hint may be kept: those that have gone out of use, too. */
    Set<NodeId> targets() {
        return Collections.unmodifiableSet(machines.keySet());
    }

    /** The ring that reads go by, as far as the cluster has agreed. */
    Ring ring() {
        return topology().reads();
    }

    /** How many members hold partitions, by each of the rings in force. */
    int minReplicas() {
        Topology topology = topology();
        int least = topology.reads().claimingMembers();
        Ring also = topology.also();
        return also == null ? least : Math.min(least, also.claimingMembers());
    }

    /**
     * How many copies clients ask for at most: where members come and go not all that there are, so
     * that not everybody holds everything.
     */
    int maxCopies() {
        int all = minReplicas();
        return scenario.turnover().agreed() ? Math.min(MAX_COPIES, all) : all;
    }

    /** The rings that requests go by, as far as the cluster has agreed. */
    Topology topology() {
        return chronicle.latest().membership().topology();
    }

    /** All that may hold the key by any ring in force. */
    Set<NodeId> holders(Key key, int copies) {
        Set<NodeId> holders = new TreeSet<>();
        topology()
                .writeLists(partitioner().of(key), copies)
                .forEach(list -> holders.addAll(list.primaries()));
        return holders;
    }

    /** Whether the machine is to hold the key's records of so many copies by each ring in force. */
    boolean isToHold(Machine machine, Key key, int copies) {
        return topology().writeLists(partitioner().of(key), copies).stream()
                .allMatch(list -> list.isPrimary(machine.id()));
    }

    /** Whether most voters can vote, if there are any, whatever becomes of this one. */
    boolean hasMajorityBut(Machine victim) {
        return hasMajorityBut(List.of(victim));
    }

    boolean hasMajorityBut(List<Machine> victims) {
        if (!scenario.turnover().agreed()) {
            return true;
        }
        SortedMap<NodeId, Long> voters = chronicle.voters().incarnations();
        long left =
                voters.entrySet().stream()
                        .filter(voter -> !victims.contains(machine(voter.getKey())))
                        .filter(voter -> machine(voter.getKey()).mayVoteAs(voter.getValue()))
                        .count();
        return 2 * left > voters.size();
    }

    /** Whether the node holds the key no more by any ring, and somebody who does has the write. */
    boolean isHandedOver(Key key, NodeId node, Dot dot, int copies) {
        Set<NodeId> holders = holders(key, copies);
        return !holders.contains(node)
                && holders.stream()
                        .anyMatch(other -> machine(other).disks().owns(key, dot, copies));
    }

    Partitioner partitioner() {
        return scenario.ring().partitioner();
    }

    /** Who lets machines in. */
    JoinSimulator doorkeeper() {
        return doorkeeper;
    }

    /** What the cluster agrees on. */
    MetadataLogChecker chronicle() {
        return chronicle;
    }

    /** The processes that run now. */
    List<SimulatedProcess> processes() {
        List<SimulatedProcess> running = new ArrayList<>();
        for (Machine machine : machines.values()) {
            SimulatedProcess process = machine.process();
            if (process != null) {
                running.add(process);
            }
        }
        return running;
    }

    /** Those of them that clients may turn to: all but such as were given up. */
    List<SimulatedProcess> servers() {
        return processes().stream().filter(process -> !process.machine().isGivenUp()).toList();
    }

    KeyHistory history(Key key) {
        KeyHistory history = histories.get(key);
        if (history == null) {
            throw new IllegalArgumentException("no client has business with " + key);
        }
        return history;
    }

    KeyGuarantees promises(Key key) {
        KeyGuarantees made = promises.get(key);
        if (made == null) {
            throw new IllegalArgumentException("no client has business with " + key);
        }
        return made;
    }

    Interceptor interceptor() {
        return interceptor;
    }

    void intercept(Interceptor by) {
        interceptor = by;
    }

    HintChecker keptHints() {
        return keptHints;
    }

    Scenario scenario() {
        return scenario;
    }

    NodeObserver narrator() {
        return narrator;
    }

    TracedScheduler schedule() {
        return schedule;
    }

    Violations findings() {
        return findings;
    }

    private void setWeather(Scenario.NetworkFaults weather) {
        network.setDelay(() -> scenario.pace().messageNanos(network.random(), weather));
        network.setFaults(weather.dropped(), weather.doubled());
        breakage = weather.broken();
    }

    /** Draws whether a connection breaks after its next message. */
    boolean breaksConnection() {
        return network.random().nextDouble() < breakage;
    }

    Network network() {
        return network;
    }

    /** Whether the ring still has to change. */
    boolean isChanging() {
        return changing.getAsBoolean();
    }

    /** Whether clients go on, however many requests they have made. */
    boolean hasWork() {
        return !healing && (isChanging() || plotted.getAsBoolean());
    }

    /** All trouble is over, and so is all work. */
    void heals() {
        healing = true;
        network.mend();
        setWeather(Scenario.NetworkFaults.FAIR);
    }

    /** All nodes take part in strong keys from now on. */
    void beginStrongKeys() {
        hasStrongKeys = true;
        processes().forEach(SimulatedProcess::registerDisk);
    }

    boolean hasStrongKeys() {
        return hasStrongKeys;
    }

    boolean isHealing() {
        return healing;
    }

    void changesWhile(BooleanSupplier condition) {
        changing = condition;
    }

    /** As long as that is so, something is still to happen that a test has in mind. */
    void plottedWhile(BooleanSupplier condition) {
        plotted = condition;
    }

    Set<CoverageEvent> mishaps() {
        return mishaps;
    }

    Map<Event, Integer> marks() {
        return new EnumMap<>(marks);
    }

    SimulatedLogs logs() {
        return logs;
    }
}
