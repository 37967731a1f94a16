package coterie.simulator.cluster;

import coterie.cluster.api.GetRequest;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.EventListener;
import coterie.cluster.environment.PeerListener;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.environment.StateStore;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.RingReport;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.settings.RingSettings;
import coterie.cluster.status.Freshness;
import coterie.node.Node;
import coterie.node.PeerProtocols;
import coterie.node.RemovalGuard;
import coterie.replication.rollback.ProcessRun;
import coterie.replication.rollback.RollbackInputs;
import coterie.ring.NodeId;
import coterie.simulator.check.CoverageEvent;
import coterie.simulator.check.Rule;
import coterie.storage.binary.MalformedException;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.update.SiblingLimits;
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
public final class SimulatedProcess {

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
    private final SimulatedRemoval removal;
    private final PeerListener peerListener;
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
                                leaseNanos(), Math.max(3, cluster.scenario().churn().maxVoters())),
                        cluster.observer().wantsReadChecks() ? 100 : 0);
        this.metadataLog = openMetadataLog(shardDependencies.getFirst(), random);
        MetadataLog log =
                metadataLog == null
                        ? cluster.instantLog()
                                .open(machine.id(), shardDependencies.getFirst().environment())
                        : metadataLog.metadataLog();
        this.node =
                new Node(
                        machine.id(),
                        log.learnedState(),
                        settings,
                        shardDependencies,
                        log,
                        rollbackInputs(random.split()));
        StateStore removalStore =
                newStateStore(machine.removalDisk(), random.split(), "its removal");
        this.removal =
                new SimulatedRemoval(
                        cluster.scheduler(),
                        machine.id(),
                        machine.removalDisk(),
                        removalStore,
                        machine::onRefusedForMissedPurge,
                        () -> runIfAlive(machine::retire));
        this.peerListener =
                metadataLog == null
                        ? node.peerListener()
                        : new RemovalGuard(
                                node,
                                machine.directoryId(),
                                log,
                                shardDependencies.getFirst(),
                                removal,
                                cluster.exitDelayNanos());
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

    /**
     * In a quarter of the runs with random ring changes, the lease duration varies from one start
     * to the next.
     */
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
                ProcessRun.newId(machine.directoryId().value(), random.nextLong()),
                machine.storedRunHistory(),
                machine.fileIdentity(),
                newStateStore(machine.runHistoryDisk(), random, "its run history"),
                machine.directoryId().value(),
                machine.isReadmitted(),
                machine.acceptedCopyId(),
                0);
    }

    void start() {
        if (cluster.hasStrongKeys()) {
            registerDisk();
        }
        runIfAlive(node::start);
        if (peerListener instanceof RemovalGuard guard) {
            runIfAlive(guard::start);
        }
    }

    /**
     * Registers the machine's disk in the cluster metadata, after which the node serves strong
     * keys.
     */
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
                mailbox,
                environment,
                observed,
                new EventListener() {
                    @Override
                    public void recordEvent(Event event) {
                        cluster.recordEvent(self(), event);
                    }

                    @Override
                    public void recordReadCheck(GetRequest read, Freshness freshness) {
                        cluster.observer().onReadChecked(read, freshness);
                    }
                });
    }

    /**
     * Runs a task if this process is alive. An exception crashes the process, and is recorded as a
     * violation.
     */
    // AssertionError is caught too, because assertions are enabled.
    @SuppressWarnings("CatchingUnchecked")
    public void runIfAlive(Runnable task) {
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
        if (metadataLog == null && message instanceof RingReport report) {
            Message grant = cluster.instantLog().replyTo(report);
            cluster.scheduler()
                    .after(LOOPBACK_DELAY_NANOS, self() + " lease", () -> deliver(to, grant));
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
                            self() + " loopback",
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
        return new Packet(
                message.getClass().getSimpleName(), PeerProtocols.CODEC.toBytes(message), null);
    }

    /** Decodes a packet from the network, and delivers its message. */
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
                .report(
                        Rule.NO_NODE_BREAKS,
                        self() + " received an unknown message type: " + packet.name());
    }

    /** Passes a message directly to the node. */
    public void deliver(NodeId from, Message message) {
        runIfAlive(() -> peerListener.onMessage(from, message));
    }

    /** A peer has opened a connection to this process. */
    void onPeerConnected(NodeId peer) {
        if (alive) {
            link(peer).reconnectIfWaiting();
        }
    }

    /** Kills this process, and discards its work in progress. */
    void die() {
        alive = false;
        shards.forEach(SimulatedShard::crash);
        pendingRequests.clear();
        deathListeners.forEach(listener ->
                cluster.scheduler()
                        .after(LOOPBACK_DELAY_NANOS, self() + " death notification", listener));
        for (SimulatedProcess other : cluster.processes()) {
            other.link(self()).onPeerDeath(this);
        }
    }

    @Nullable SimulatedMetadataLog metadataLog() {
        return metadataLog;
    }

    /** Whether this process's cluster metadata allows connections with the node. */
    boolean acceptsPeer(NodeId other) {
        return metadataLog == null || metadataLog.acceptsPeer(other);
    }

    /**
     * Whether this process knows that another data directory has taken the place of the other's.
     */
    boolean knowsAsReplaced(SimulatedProcess other) {
        return metadataLog != null
                && metadataLog
                        .state()
                        .directories()
                        .isReplaced(other.self(), other.machine.directoryId());
    }

    void onRejectedAsReplaced(NodeId peer) {
        runIfAlive(() -> peerListener.onRejectedAsReplaced(peer));
    }

    /** Whether this process knows that the node has left the cluster. */
    boolean isFormerMember(NodeId other) {
        return metadataLog != null && metadataLog.isFormerMember(other);
    }

    /** Permanently closes the connections to and from a former member. */
    void disconnectFrom(NodeId formerMember) {
        runIfAlive(() -> node.peerListener().onDisconnected(formerMember));
        link(formerMember).disconnect();
        SimulatedProcess peerProcess = cluster.machine(formerMember).process();
        if (peerProcess != null) {
            peerProcess.link(self()).disconnect();
        }
    }

    void onRejectedAsFormerMember(NodeId peer) {
        runIfAlive(() -> peerListener.onRejectedAsFormerMember(peer, self() + " was a member"));
    }

    /** False before a migration, and once the node has learned that it is no longer a member. */
    boolean isServing() {
        return removal.isServing() && !node.awaitsMigration();
    }

    /** A member that has lost its disk can also rejoin before a migration. */
    boolean acceptsJoins() {
        return removal.isServing() && !machine.isDeclaredDead();
    }

    /** The task is run once this process has died. */
    public void onDeath(Runnable task) {
        deathListeners.add(task);
    }

    /** Pauses one shard for the given time. */
    public void stall(int shard, long nanos) {
        mailboxes.get(shard % mailboxes.size()).stall(nanos);
    }

    /** Sends invalid anti-entropy messages for the given time. */
    public void fuzzRepairMessages(long nanos) {
        cluster.scheduler().trace("fuzz repair messages", self() + " " + nanos);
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

    public SimulatedLink link(NodeId peer) {
        return links.computeIfAbsent(peer, _ -> new SimulatedLink(cluster, this, peer));
    }

    boolean isAlive() {
        return alive;
    }

    public NodeId self() {
        return machine.id();
    }

    Machine machine() {
        return machine;
    }

    public Node node() {
        return node;
    }

    List<ShardDependencies> shardDependencies() {
        return shardDependencies;
    }

    public List<SimulatedShard> shards() {
        return shards;
    }

    /** The client requests to which this process has not responded yet. */
    public Set<ClientRequest> pendingRequests() {
        return pendingRequests;
    }

    /** Suspends the machine for the given time. Tasks that become due run when it resumes. */
    public void suspend(long nanos) {
        for (SimulatedMailbox mailbox : mailboxes) {
            mailbox.stall(nanos);
        }
        if (cluster.scenario().fault() == PlantedFault.SLEEPS_THROUGH_LEASE) {
            clockOriginNanos -= machine.clock().toLocalNanos(nanos);
        }
    }

    /** Reads this process's monotonic clock, whose origin is arbitrary. */
    public long clockNanos() {
        return clockOriginNanos + machine.clock().toLocalNanos(cluster.scheduler().now());
    }
}
