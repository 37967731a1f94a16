package coterie.simulator.cluster;

import coterie.replication.Node;
import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.shard.NodeSettings;
import coterie.replication.shard.RingSettings;
import coterie.replication.shard.ShardDependencies;
import coterie.replication.strong.rollback.RollbackInputs;
import coterie.replication.testkit.Frames;
import coterie.replication.transport.message.ConsensusMessage;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.MessageCodec;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.NodeId;
import coterie.storage.SiblingLimits;
import coterie.storage.binary.MalformedException;
import coterie.storage.testkit.SimulatedShard;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One simulated process of a node, from its start to its death. Afterwards none of its code runs:
 * its mailboxes and timers are inert, and its disks have lost all unsynced writes.
 */
final class SimulatedProcess {

    private static final long PROBE_NANOS = 500 * Scenario.MILLIS;
    private static final long LOOPBACK_DELAY_NANOS = 5_000;

    private final SimulatedCluster cluster;
    private final Machine machine;
    private long clockOriginNanos;
    private final Node node;
    private final List<SimulatedMailbox> mailboxes = new ArrayList<>();
    private final List<ShardDependencies> shardDependencies = new ArrayList<>();
    private final List<SimulatedShard> shards = new ArrayList<>();
    private final Map<NodeId, SimulatedLink> links = new TreeMap<>();
    private final Set<ClientRequest> pendingRequests = new LinkedHashSet<>();
    private final List<Runnable> deathListeners = new ArrayList<>();
    private final FaultInjector faults;
    private final RepairMessageFuzzer fuzzer;
    private final @Nullable SimulatedMetadataLog metadataLog;
    private long fuzzUntilNanos;
    private boolean alive = true;

    SimulatedProcess(SimulatedCluster cluster, Machine machine, SplittableRandom random) {
        this.cluster = cluster;
        this.machine = machine;
        this.clockOriginNanos = random.nextLong();
        this.faults = new FaultInjector(cluster, this);
        this.fuzzer = new RepairMessageFuzzer(new SplittableRandom(clockOriginNanos));
        for (int shard = 0; shard < machine.shardCount(); shard++) {
            shardDependencies.add(openShard(shard, random));
        }
        NodeSettings settings =
                new NodeSettings(
                        new SiblingLimits(cluster.scenario().maxSiblings(), 10L << 20),
                        PROBE_NANOS,
                        cluster.scenario().maxRequestsInFlight(),
                        NodeSettings.DEFAULT.maxRecordMemoryBytes(),
                        cluster.scenario().repairConfig().hints(),
                        cluster.scenario().repairConfig().repair(),
                        cluster.scenario().repairConfig().budgetBytesPerSecond(),
                        new RingSettings(
                                leaseNanos(), Math.max(3, cluster.scenario().churn().maxVoters())));
        this.metadataLog = openMetadataLog(shardDependencies.getFirst(), random);
        SimulatedMetadataLog simulatedLog = metadataLog;
        ClusterMetadata metadata =
                simulatedLog == null
                        ? ClusterMetadata.initial(cluster.scenario().ring())
                        : simulatedLog.state();
        MetadataLog log = simulatedLog == null ? null : simulatedLog.metadataLog();
        this.node =
                new Node(
                        machine.id(),
                        metadata,
                        settings,
                        shardDependencies,
                        log,
                        rollbackInputs(random.split()));
    }

    private @Nullable SimulatedMetadataLog openMetadataLog(
            ShardDependencies firstShard, SplittableRandom random) {
        StateDisk disk = machine.metadataLogDisk();
        return disk == null
                ? null
                : new SimulatedMetadataLog(
                        cluster,
                        this,
                        disk,
                        newStateStore(disk, random.split(), "the log"),
                        firstShard.environment());
    }

    /** In a quarter of the runs with random ring changes, each start configures another lease. */
    private long leaseNanos() {
        Scenario scenario = cluster.scenario();
        long defaultNanos = scenario.churn().leaseNanos();
        boolean variesPerStart = scenario.churn().ringChangeCount() > 0 && scenario.seed() % 4 == 2;
        return variesPerStart
                ? defaultNanos / 2 * (2 + Math.floorMod(clockOriginNanos, 4))
                : defaultNanos;
    }

    private SimulatedStore newStateStore(
            StateDisk disk, SplittableRandom random, String description) {
        return new SimulatedStore(cluster, this, disk, mailboxes.getFirst(), random, description);
    }

    private RollbackInputs rollbackInputs(SplittableRandom random) {
        return new RollbackInputs(
                random.nextLong(),
                machine.storedRunHistory(),
                machine.fileIdentity(),
                newStateStore(machine.runHistoryDisk(), random, "its lives"));
    }

    void start() {
        if (isFormerMember(self())) {
            retireAsFormerMember("it finds on its disk that it is a member no more");
        } else {
            if (cluster.hasStrongKeys()) {
                registerDisk();
            }
            runIfAlive(node::start);
        }
    }

    /** Takes part in strong keys, as soon as the cluster knows of the machine's disk. */
    void registerDisk() {
        SimulatedMetadataLog simulatedLog = metadataLog;
        if (simulatedLog != null) {
            runIfAlive(() -> node.loadDiskId(simulatedLog.registration()));
        }
    }

    private ShardDependencies openShard(int shard, SplittableRandom random) {
        String name = machine.id() + "." + shard;
        SimulatedMailbox mailbox = new SimulatedMailbox(cluster.scheduler(), this, name);
        mailboxes.add(mailbox);
        SimulatedEnvironment environment =
                new SimulatedEnvironment(cluster.scheduler(), this, mailbox, random.split(), name);
        SimulatedShard openedShard = machine.openShard(shard, this, mailbox, random.split());
        shards.add(openedShard);
        ObservedEngine observed =
                new ObservedEngine(cluster, mailbox, openedShard.engine(), faults, random.split());
        return new ShardDependencies(
                mailbox, environment, observed, event -> cluster.recordEvent(self(), event));
    }

    /**
     * Runs a task of this process, while it lives. What it throws is the end of it, and a
     * violation.
     */
    // An error is caught as well: assertions are on.
    @SuppressWarnings("CatchingUnchecked")
    void runIfAlive(Runnable task) {
        if (!alive) {
            return;
        }
        try {
            task.run();
        } catch (RuntimeException | AssertionError failure) {
            StackTraceElement[] trace = failure.getStackTrace();
            cluster.violations()
                    .report(
                            Rule.NO_NODE_BREAKS,
                            self()
                                    + " threw "
                                    + failure
                                    + (trace.length > 0 ? " at " + trace[0] : ""));
            machine.crash();
        }
    }

    FaultInjector faults() {
        return faults;
    }

    /** Encodes the message and hands it to the network. */
    void send(NodeId to, Message message) {
        if (!alive) {
            return;
        }
        Message afterRingFaults = faults.ringFaults().alterOutgoing(to, maybeFuzz(message));
        Message afterFaults =
                afterRingFaults == null ? null : faults.alterOutgoing(to, afterRingFaults);
        Message outgoing =
                afterFaults == null
                        ? null
                        : cluster.interceptor().alterOutgoing(self(), to, afterFaults);
        if (outgoing == null) {
            return;
        }
        NodeId target = faults.alterRecipient(to, message);
        cluster.metadataChecker().onSent(outgoing);
        Packet packet = encode(outgoing);
        cluster.observer().onSent(self(), target, packet);
        if (!acceptsPeer(target)) {
            cluster.observer().onLost(self(), target, packet);
        } else if (target.equals(self())) {
            cluster.scheduler()
                    .after(
                            LOOPBACK_DELAY_NANOS,
                            self() + " itself",
                            () -> receive(target, packet, false));
        } else {
            link(target).send(packet);
        }
    }

    private Message maybeFuzz(Message message) {
        if (cluster.scheduler().now() >= fuzzUntilNanos) {
            return message;
        }
        Message fuzzed = fuzzer.fuzz(message);
        if (!fuzzed.equals(message)) {
            cluster.recordCoverage(
                    message instanceof PeerRequest
                            ? CoverageEvent.INVALID_REPAIR_REQUEST
                            : CoverageEvent.INVALID_REPAIR_REPLY);
        }
        return fuzzed;
    }

    private static Packet encode(Message message) {
        if (!SimulatedLogProtocol.hasCodec(message)) {
            return new Packet(
                    ((ConsensusMessage) message).message().getClass().getSimpleName(),
                    new byte[0],
                    message);
        }
        return new Packet(message.getClass().getSimpleName(), Frames.encode(message), null);
    }

    /** A message has come. */
    void receive(NodeId from, Packet packet, boolean isDuplicate) {
        if (!alive) {
            return;
        }
        cluster.scheduler().trace(from + ">" + self() + " " + packet.name(), packet.bytes());

        try {
            if (packet.decode() instanceof MessageCodec.KnownMessage known) {
                Message afterRingFaults = faults.ringFaults().alterIncoming(from, known.message());
                Message incoming = faults.alterIncoming(afterRingFaults, isDuplicate);
                deliver(faults.alterSender(from, incoming), incoming);
                return;
            }
        } catch (MalformedException malformed) {
            cluster.violations()
                    .report(
                            Rule.NO_NODE_BREAKS,
                            self() + " cannot read " + packet.name() + ": " + malformed);
            return;
        }
        cluster.violations()
                .report(Rule.NO_NODE_BREAKS, self() + " does not know " + packet.name());
    }

    /** Gives the node a message. */
    void deliver(NodeId from, Message message) {
        runIfAlive(() -> node.peerListener().onMessage(from, message));
    }

    /** A peer has opened a connection to this process. */
    void onPeerConnected(NodeId peer) {
        if (alive) {
            link(peer).reconnectIfWaiting();
        }
    }

    /** Ends this process, and whatever it was about. */
    void die() {
        alive = false;
        shards.forEach(SimulatedShard::crash);
        pendingRequests.clear();
        deathListeners.forEach(listener ->
                cluster.scheduler().after(LOOPBACK_DELAY_NANOS, self() + " is mourned", listener));
        for (SimulatedProcess other : cluster.processes()) {
            other.link(self()).onPeerDeath(this);
        }
    }

    @Nullable SimulatedMetadataLog metadataLog() {
        return metadataLog;
    }

    /** Whether it has connections with that node, as far as members are concerned. */
    boolean acceptsPeer(NodeId other) {
        return metadataLog == null || metadataLog.acceptsPeer(other);
    }

    /** Whether it knows that the node was a member and is none any more. */
    boolean isFormerMember(NodeId other) {
        return metadataLog != null && metadataLog.isFormerMember(other);
    }

    /** The node is no member any more: all connections with it are closed permanently. */
    void disconnectFrom(NodeId formerMember) {
        runIfAlive(() -> node.peerListener().onDisconnected(formerMember));
        link(formerMember).disconnect();
        SimulatedProcess peerProcess = cluster.machine(formerMember).process();
        if (peerProcess != null) {
            peerProcess.link(self()).disconnect();
        }
    }

    /** A peer has said that this node is a member no more. */
    void onRejectedAsFormerMember(NodeId peer) {
        runIfAlive(
                () -> node.peerListener().onRejectedAsFormerMember(peer, self() + " was a member"));
        retireAsFormerMember(peer + " says that it is a member no more");
    }

    /** It has no business in the cluster any more, and ends. */
    void retireAsFormerMember(String reason) {
        cluster.scheduler().trace(self() + " leaves", reason);
        cluster.scheduler()
                .after(
                        LOOPBACK_DELAY_NANOS,
                        self() + " has left",
                        () -> {
                            if (alive) {
                                machine.retire();
                            }
                        });
    }

    /** The task is run once this process has died. */
    void onDeath(Runnable task) {
        deathListeners.add(task);
    }

    /** Does nothing for so long in one of its shards. */
    void stall(int shard, long nanos) {
        mailboxes.get(shard % mailboxes.size()).stall(nanos);
    }

    /** Makes no sense in exchanges for so long. */
    void fuzzRepairMessages(long nanos) {
        cluster.scheduler().trace("babble", self() + " " + nanos);
        fuzzUntilNanos = cluster.scheduler().now() + nanos;
    }

    /** When the last stall of any of its shards ends, or ended. */
    long stalledUntilNanos() {
        long latest = 0;
        for (SimulatedMailbox mailbox : mailboxes) {
            latest = Math.max(latest, mailbox.stalledUntilNanos());
        }
        return latest;
    }

    SimulatedLink link(NodeId peer) {
        return links.computeIfAbsent(peer, _ -> new SimulatedLink(cluster, this, peer));
    }

    boolean isAlive() {
        return alive;
    }

    NodeId self() {
        return machine.id();
    }

    Machine machine() {
        return machine;
    }

    Node node() {
        return node;
    }

    List<ShardDependencies> shardDependencies() {
        return shardDependencies;
    }

    List<SimulatedShard> shards() {
        return shards;
    }

    /** What clients have asked of this process and not heard of. */
    Set<ClientRequest> pendingRequests() {
        return pendingRequests;
    }

    /** The machine sleeps for so long, and whatever was due happens when it wakes. */
    void suspend(long nanos) {
        for (SimulatedMailbox mailbox : mailboxes) {
            mailbox.stall(nanos);
        }
        if (cluster.scenario().fault() == PlantedFault.SLEEPS_THROUGH_LEASE) {
            clockOriginNanos -= machine.clock().toLocalNanos(nanos);
        }
    }

    /** By this process's monotonic clock, which began anywhere. */
    long clockNanos() {
        return clockOriginNanos + machine.clock().toLocalNanos(cluster.scheduler().now());
    }
}
