package coterie.simulator.cluster;

import coterie.cluster.environment.Event;
import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.LeaseMetadata;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.status.Losses;
import coterie.cluster.testkit.ClockDrift;
import coterie.cluster.testkit.InstantLog;
import coterie.cluster.testkit.Network;
import coterie.consensus.Snapshot;
import coterie.node.NodeRepair;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.simulator.check.CoverageEvent;
import coterie.simulator.check.IssuedDots;
import coterie.simulator.check.KeyGuarantees;
import coterie.simulator.check.KeyHistory;
import coterie.simulator.check.MetadataLogChecker;
import coterie.simulator.check.PurgeLedger;
import coterie.simulator.check.Rule;
import coterie.simulator.check.TracedScheduler;
import coterie.simulator.check.Violations;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.version.Dot;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The state of a cluster simulation: the machines, the network, and the true history of every key.
 */
public final class SimulatedCluster {

    private static final int MAX_N_WITH_RING_CHANGES = 3;
    private static final long OPERATOR_TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;

    private final Scenario scenario;
    private final TracedScheduler scheduler;
    private final NodeObserver observer;
    private final Violations violations;
    private final Network network;
    private double disconnectRate;
    private int maxQueuedUpdates = 64;
    private long exitDelayNanos;
    private final Map<NodeId, Machine> machines = new TreeMap<>();
    private final Map<NodeId, String> regions = new TreeMap<>();
    private final Map<Key, KeyHistory> histories = new TreeMap<>();
    private final Map<Key, KeyGuarantees> guarantees = new TreeMap<>();
    private final HintChecker hintChecker = new HintChecker(this);
    private final MetadataLogChecker metadataChecker;
    private final SimulatedLogProtocol logProtocol;
    private final InstantLog instantLog;
    private final JoinSimulator joinSimulator;
    private final List<Consumer<NodeId>> dotListeners = new ArrayList<>();
    private final Map<Event, Integer> eventCounts = new EnumMap<>(Event.class);
    private final PurgeLedger purges = new PurgeLedger(() -> scheduler().now());
    private final Set<CoverageEvent> coverageEvents = EnumSet.noneOf(CoverageEvent.class);
    private final Set<String> corruptedKeys = new TreeSet<>();
    private BooleanSupplier ringChangesPending = () -> false;
    private BooleanSupplier scriptPending = () -> false;
    private Interceptor interceptor = Interceptor.NONE;
    private boolean hasStrongKeys;
    private boolean isUpgradeHeld = true;
    private boolean isMigrationHeld = true;
    private boolean healing;
    private int responseCount;
    private int failureCount;

    public SimulatedCluster(
            Scenario scenario,
            TracedScheduler scheduler,
            SplittableRandom random,
            NodeObserver observer) {
        this.scenario = scenario;
        this.scheduler = scheduler;
        this.observer = observer;
        this.violations = new Violations(scheduler);
        this.network = new Network(scheduler.time(), random.split());
        setNetworkFaults(scenario.networkFaults());
        IssuedDots issuedDots = new IssuedDots(violations);
        for (Key key : scenario.keys()) {
            KeyHistory history = new KeyHistory(key, violations, issuedDots);
            histories.put(key, history);
            guarantees.put(key, new KeyGuarantees(history, violations));
        }
        this.joinSimulator =
                new JoinSimulator(this, new SplittableRandom(scenario.seed() ^ 0xD0_08));
        List<NodeId> nodes = scenario.nodes();
        for (int i = 0; i < nodes.size(); i++) {
            addMachine(nodes.get(i), scenario.shards().get(i), random.split());
        }
        ClusterVersion version = scenario.churn().versions().initial();
        ClusterMetadata initial = ClusterMetadata.initial(scenario.ring(), addresses(nodes));
        if (version.isAtLeast(ClusterVersion.PREVIOUS)) {
            long lease = scenario.churn().leaseNanos();
            initial = initial.with(new LeaseMetadata(lease, lease)).upgradedTo(version);
        } else {
            initial = StoredMetadata.atBootstrap(initial).upgradedTo(version);
        }
        int voters = scenario.churn().maxVoters();
        Snapshot initialSnapshot = BootstrapSnapshot.snapshot(initial, voters);
        this.logProtocol = new SimulatedLogProtocol(scenario.churn().logProtocol());
        this.instantLog = new InstantLog(initial, _ -> true);
        this.metadataChecker =
                new MetadataLogChecker(violations, initial, initialSnapshot.voters());
        recordRegions(initial.membership());
        metadataChecker.addEpochListener(this::recordRegions);
        if (scenario.churn().hasConsensus()) {
            for (NodeId node : nodes) {
                machine(node).setMetadataLogDisk(logProtocol.createDisk(initialSnapshot, random));
            }
        }
    }

    /** Local quorums guarantee nothing across a period in which their region has no replicas. */
    private void recordRegions(Membership membership) {
        for (NodeId node : membership.states().keySet()) {
            regions.put(node, Objects.requireNonNull(membership.member(node)).region());
        }
        for (String region : new TreeSet<>(regions.values())) {
            if (!hasReplicasInAllRings(membership.topology(), region)) {
                guarantees.values().forEach(key -> key.invalidateQuorums(region));
            }
        }
    }

    public static boolean hasReplicasInAllRings(Topology topology, String region) {
        Ring otherRing = topology.extraWriteRing();
        return topology.readRing().regions().contains(region)
                && (otherRing == null || otherRing.regions().contains(region));
    }

    /** The limit of each shard's update queue. It is small by default, so that runs reach it. */
    int maxQueuedUpdates() {
        return maxQueuedUpdates;
    }

    /** Applies to the processes that start afterwards. */
    void setMaxQueuedUpdates(int count) {
        maxQueuedUpdates = count;
    }

    /** How long a removed node runs on. 0 by default, so that checkers need not exclude it. */
    long exitDelayNanos() {
        return exitDelayNanos;
    }

    /** Applies to the processes that start afterwards. */
    void setExitDelayNanos(long nanos) {
        exitDelayNanos = nanos;
    }

    /** The metadata log of a run without consensus. No network fault separates a node from it. */
    InstantLog instantLog() {
        return instantLog;
    }

    /** Also knows former members. */
    public String regionOf(NodeId node) {
        return regions.getOrDefault(node, Member.HOME_REGION);
    }

    /** The delay that the distance between two nodes adds to each message. */
    long distanceNanos(NodeId from, NodeId to) {
        return regionOf(from).equals(regionOf(to)) ? 0 : Scenario.REGION_DELAY_NANOS;
    }

    private static Map<NodeId, MemberAddress> addresses(List<NodeId> nodes) {
        Map<NodeId, MemberAddress> addresses = new TreeMap<>();
        nodes.forEach(node -> addresses.put(node, address(node)));
        return addresses;
    }

    /** A placeholder address. The simulated network routes by node id. */
    public static MemberAddress address(NodeId node) {
        return new MemberAddress(new HostPort(node.value(), 1), null);
    }

    /** Adds a machine with empty disks, without starting it. */
    public Machine addMachine(NodeId id, int shards, SplittableRandom random) {
        MembershipChurn churn = scenario.churn();
        ClockDrift clock =
                churn.hasConsensus() ? new ClockDrift(churn.drawDriftPpm(random)) : ClockDrift.NONE;
        Machine machine = new Machine(this, id, shards, random, clock);
        machines.put(id, machine);
        return machine;
    }

    void recordEvent(NodeId node, Event event) {
        eventCounts.merge(event, 1, Integer::sum);
        scheduler.trace(node + " event", event.name());
        observer.onEvent(node, event);
        violations.require(
                event != Event.REPLICAS_DIVERGED,
                Rule.NO_NODE_BREAKS,
                "two replicas have contradictory records");
        violations.require(
                event != Event.DATA_DIRECTORY_ROLLED_BACK || machine(node).canAppearRolledBack(),
                Rule.NO_FALSE_ACCUSATION,
                node + " wrongly reports a rollback of its data directory");
    }

    public void recordCoverage(CoverageEvent event) {
        coverageEvents.add(event);
    }

    void recordResponse(boolean failure) {
        responseCount++;
        failureCount += failure ? 1 : 0;
    }

    public int responseCount() {
        return responseCount;
    }

    /** The number of responses that were failures. */
    public int failureCount() {
        return failureCount;
    }

    /** The listener is called synchronously whenever a node issues a dot. */
    public void addDotListener(Consumer<NodeId> listener) {
        dotListeners.add(listener);
    }

    /** Called when a node has issued a dot for the write, and is storing the resulting record. */
    void onDotIssued(NodeId node, Key key, CoordinatedWrite write, StoredRecord record) {
        history(key).recordWrite(node, write, record, scheduler.now());
        dotListeners.forEach(listener -> listener.accept(node));
    }

    /** The first n nodes of the key's preference list in each region, or all if there are fewer. */
    public List<NodeId> primaries(Key key, int n) {
        return ring().replicas(partitioner().of(key)).nodes(n);
    }

    public Machine machine(NodeId id) {
        Machine machine = machines.get(id);
        if (machine == null) {
            throw new IllegalArgumentException("unknown machine: " + id);
        }
        return machine;
    }

    /** The machines that are not retired, sorted by id. */
    public List<Machine> machines() {
        return machines.values().stream().filter(machine -> !machine.isRetired()).toList();
    }

    /** The ids of the machines that are not retired. */
    public List<NodeId> nodes() {
        return machines().stream().map(Machine::id).toList();
    }

    Set<NodeId> nodesIncludingRetired() {
        return Collections.unmodifiableSet(machines.keySet());
    }

    /** The ring that serves reads, according to the latest cluster metadata. */
    public Ring ring() {
        return topology().readRing();
    }

    /** The smallest number of members that own partitions in any region of any active ring. */
    public int minPartitionOwnerCount() {
        return activeRings()
                .flatMapToInt(ring -> ring.regions().stream().mapToInt(ring::localListSize))
                .min()
                .orElseThrow();
    }

    private Stream<Ring> activeRings() {
        Topology topology = topology();
        return Stream.concat(
                Stream.of(topology.readRing()), Stream.ofNullable(topology.extraWriteRing()));
    }

    /**
     * The largest N that clients request. It is capped if the ring can change, so that not every
     * node stores every key.
     */
    public int maxReplicaCount() {
        int owners = minPartitionOwnerCount();
        return scenario.churn().isRingFixed() ? owners : Math.min(MAX_N_WITH_RING_CHANGES, owners);
    }

    /** The active rings, according to the latest cluster metadata. */
    public Topology topology() {
        return metadataChecker.latestMetadata().membership().topology();
    }

    /** The nodes that are primaries of the key in any active ring. */
    Set<NodeId> primariesInAnyRing(Key key, int replicaCount) {
        return new TreeSet<>(topology().writeReplicas(partitioner().of(key), replicaCount));
    }

    public boolean isPrimaryInAllRings(Machine machine, Key key, int replicaCount) {
        return activeRings()
                .allMatch(ring ->
                        ring.replicas(partitioner().of(key)).contains(machine.id(), replicaCount));
    }

    /**
     * Whether a majority of the voters can vote without this machine. Always true without
     * consensus.
     */
    public boolean hasMajorityWithout(Machine victim) {
        return hasMajorityWithout(List.of(victim));
    }

    public boolean hasMajorityWithout(List<Machine> victims) {
        if (!scenario.churn().hasConsensus()) {
            return true;
        }
        SortedMap<NodeId, Long> voters = metadataChecker.voters().incarnations();
        long remainingVoters =
                voters.entrySet().stream()
                        .filter(voter -> !victims.contains(machine(voter.getKey())))
                        .filter(voter -> machine(voter.getKey()).canVoteAs(voter.getValue()))
                        .count();
        return 2 * remainingVoters > voters.size();
    }

    /**
     * Whether the node is no longer a primary of the key in any ring, and a current primary has the
     * write.
     */
    public boolean isHandedOver(Key key, NodeId node, Dot dot, int replicaCount) {
        Set<NodeId> currentPrimaries = primariesInAnyRing(key, replicaCount);
        return !currentPrimaries.contains(node)
                && currentPrimaries.stream()
                        .anyMatch(other ->
                                machine(other).disks().hasWriteInRecord(key, dot, replicaCount));
    }

    public Partitioner partitioner() {
        return scenario.ring().partitioner();
    }

    public JoinSimulator joinSimulator() {
        return joinSimulator;
    }

    public MetadataLogChecker metadataChecker() {
        return metadataChecker;
    }

    /** The processes that run now. */
    public List<SimulatedProcess> processes() {
        List<SimulatedProcess> running = new ArrayList<>();
        for (Machine machine : machines.values()) {
            SimulatedProcess process = machine.process();
            if (process != null) {
                running.add(process);
            }
        }
        return running;
    }

    /**
     * The running processes that clients may contact, which excludes those of machines that were
     * declared dead.
     */
    public List<SimulatedProcess> servingProcesses() {
        return processes().stream()
                .filter(process -> process.isServing() && !process.machine().isDeclaredDead())
                .toList();
    }

    public KeyHistory history(Key key) {
        KeyHistory history = histories.get(key);
        if (history == null) {
            throw new IllegalArgumentException("key is not part of the scenario: " + key);
        }
        return history;
    }

    public KeyGuarantees guarantees(Key key) {
        KeyGuarantees keyGuarantees = guarantees.get(key);
        if (keyGuarantees == null) {
            throw new IllegalArgumentException("key is not part of the scenario: " + key);
        }
        return keyGuarantees;
    }

    Interceptor interceptor() {
        return interceptor;
    }

    void setInterceptor(Interceptor newInterceptor) {
        interceptor = newInterceptor;
    }

    PurgeLedger purges() {
        return purges;
    }

    public HintChecker hintChecker() {
        return hintChecker;
    }

    public Scenario scenario() {
        return scenario;
    }

    public NodeObserver observer() {
        return observer;
    }

    public TracedScheduler scheduler() {
        return scheduler;
    }

    public Violations violations() {
        return violations;
    }

    private void setNetworkFaults(Scenario.NetworkFaults faults) {
        network.setDelay(() -> scenario.latency().messageNanos(network.random(), faults));
        network.setFaults(faults.dropRate(), faults.duplicateRate());
        disconnectRate = faults.disconnectRate();
    }

    /** Decides at random whether a connection breaks after its next message. */
    boolean shouldBreakConnection() {
        return network.random().nextDouble() < disconnectRate;
    }

    public Network network() {
        return network;
    }

    public boolean hasPendingRingChanges() {
        return ringChangesPending.getAsBoolean();
    }

    /** Whether clients must continue beyond their planned number of requests. */
    public boolean needsClientLoad() {
        return !healing && (hasPendingRingChanges() || scriptPending.getAsBoolean());
    }

    /** Ends the network faults and the extra client load. */
    public void beginHealing() {
        healing = true;
        network.heal();
        setNetworkFaults(Scenario.NetworkFaults.NONE);
    }

    /** Makes all current and future processes serve strong keys. */
    public void enableStrongKeys() {
        hasStrongKeys = true;
        processes().forEach(SimulatedProcess::registerDisk);
    }

    public boolean hasStrongKeys() {
        return hasStrongKeys;
    }

    public boolean isHealing() {
        return healing;
    }

    public void setRingChangesPending(BooleanSupplier condition) {
        ringChangesPending = condition;
    }

    /** Sets the condition that is true while a test script has pending tasks. */
    public void setScriptPending(BooleanSupplier condition) {
        scriptPending = condition;
    }

    public Set<CoverageEvent> coverageEvents() {
        return coverageEvents;
    }

    public Map<Event, Integer> eventCounts() {
        return new EnumMap<>(eventCounts);
    }

    SimulatedLogProtocol logProtocol() {
        return logProtocol;
    }

    /** Whether the leader must leave the cluster at its version. */
    boolean isUpgradeHeld() {
        return isUpgradeHeld;
    }

    boolean mayMigrate() {
        return !isUpgradeHeld || !isMigrationHeld;
    }

    /**
     * Lets the leader raise old metadata only to the previous version, as if a member were absent.
     */
    void allowMigration() {
        isMigrationHeld = false;
    }

    /** Finalizes the upgrade. If this proposal fails, the leader repeats it. */
    public void upgrade() {
        scheduler.trace("upgrade", "");
        isUpgradeHeld = false;
        Command upgrade = new Command.Upgrade(ClusterVersion.LATEST, topology().epoch());
        servingProcesses().stream()
                .findFirst()
                .ifPresent(process ->
                        process.node().propose(upgrade, OPERATOR_TIMEOUT_NANOS, _ -> {}));
    }

    /** Records that a record or register of the key was corrupted. */
    void recordCorruption(Key key) {
        corruptedKeys.add(key.toString());
    }

    /**
     * Acts as the operator, but only for keys that the run has corrupted. A corrupt record looks
     * lost once the other replicas have purged the key. If it did hold the only copy of a write,
     * the final checks still fail.
     */
    public void acceptReportedLosses() {
        for (SimulatedProcess process : processes()) {
            NodeRepair repair = process.node().repair();
            Losses lost = repair.scrubStatus().lost();
            if (!wasCorrupted(lost)) {
                violations.report(
                        Rule.NO_FALSE_ACCUSATION,
                        process.self() + " wrongly reports the loss of " + lost.describe());
            } else if (lost.count() > 0) {
                process.runIfAlive(() -> repair.acceptLosses(OPERATOR_TIMEOUT_NANOS, _ -> {}));
            }
        }
    }

    private boolean wasCorrupted(Losses lost) {
        return lost.partitions().isEmpty()
                && lost.keyCount() <= corruptedKeys.size()
                && corruptedKeys.containsAll(lost.keys())
                && corruptedKeys.containsAll(lost.strongKeys());
    }
}
