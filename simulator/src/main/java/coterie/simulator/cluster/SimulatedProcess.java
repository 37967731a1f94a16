package coterie.simulator.cluster;

import coterie.replication.Node;
import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.shard.NodeSettings;
import coterie.replication.shard.RingSettings;
import coterie.replication.shard.ShardParts;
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
    private static final long OWN_MESSAGE_NANOS = 5_000;

    private final SimulatedCluster cluster;
    private final Machine machine;
    private long clockOriginNanos;
    private final Node node;
    private final List<SimulatedMailbox> mailboxes = new ArrayList<>();
    private final List<ShardParts> parts = new ArrayList<>();
    private final List<SimulatedShard> engines = new ArrayList<>();
    private final Map<NodeId, SimulatedLink> links = new TreeMap<>();
    private final Set<ClientRequest> unanswered = new LinkedHashSet<>();
    private final List<Runnable> mourners = new ArrayList<>();
    private final FaultInjector sabotage;
    private final RepairMessageFuzzer babble;
    private final @Nullable SimulatedMetadataLog metadataLog;
    private long babblesUntilNanos;
    private boolean alive = true;

    SimulatedProcess(SimulatedCluster cluster, Machine machine, SplittableRandom random) {
        this.cluster = cluster;
        this.machine = machine;
        this.clockOriginNanos = random.nextLong();
        this.sabotage = new FaultInjector(cluster, this);
        this.babble = new RepairMessageFuzzer(new SplittableRandom(clockOriginNanos));
        for (int shard = 0; shard < machine.shards(); shard++) {
            parts.add(parts(shard, random));
        }
        NodeSettings settings =
                new NodeSettings(
                        new SiblingLimits(cluster.scenario().siblings(), 10L << 20),
                        PROBE_NANOS,
                        cluster.scenario().requestsInFlight(),
                        NodeSettings.DEFAULT.heldBytes(),
                        cluster.scenario().upkeep().hints(),
                        cluster.scenario().upkeep().repair(),
                        cluster.scenario().upkeep().budgetBytes(),
                        new RingSettings(
                                leaseNanos(), Math.max(3, cluster.scenario().turnover().voters())));
        this.metadataLog = metadataLog(parts.getFirst(), random);
        SimulatedMetadataLog part = metadataLog;
        ClusterMetadata agreed =
                part == null ? ClusterMetadata.initial(cluster.scenario().ring()) : part.state();
        MetadataLog agreeing = part == null ? null : part.metadataLog();
        this.node =
                new Node(machine.id(), agreed, settings, parts, agreeing, memory(random.split()));
    }

    private @Nullable SimulatedMetadataLog metadataLog(ShardParts first, SplittableRandom random) {
        StateDisk disk = machine.metadataLog();
        return disk == null
                ? null
                : new SimulatedMetadataLog(
                        cluster,
                        this,
                        disk,
                        store(disk, random.split(), "the log"),
                        first.environment());
    }

    /** In a quarter of the runs with random ring changes, each start configures another lease. */
    private long leaseNanos() {
        Scenario scenario = cluster.scenario();
        long usual = scenario.turnover().leaseNanos();
        boolean differs = scenario.turnover().changes() > 0 && scenario.seed() % 4 == 2;
        return differs ? usual / 2 * (2 + Math.floorMod(clockOriginNanos, 4)) : usual;
    }

    private SimulatedStore store(StateDisk disk, SplittableRandom random, String what) {
        return new SimulatedStore(cluster, this, disk, mailboxes.getFirst(), random, what);
    }

    private RollbackInputs memory(SplittableRandom random) {
        return new RollbackInputs(
                random.nextLong(),
                machine.storedLives(),
                machine.fileIdentity(),
                store(machine.lives(), random, "its lives"));
    }

    void start() {
        if (isFormer(self())) {
            leave("it finds on its disk that it is a member no more");
        } else {
            if (cluster.hasStrongKeys()) {
                registerDisk();
            }
            run(node::start);
        }
    }

    /** Takes part in strong keys, as soon as the cluster knows of the machine's disk. */
    void registerDisk() {
        SimulatedMetadataLog part = metadataLog;
        if (part != null) {
            run(() -> node.findDisk(part.registration()));
        }
    }

    private ShardParts parts(int shard, SplittableRandom random) {
        String name = machine.id() + "." + shard;
        SimulatedMailbox mailbox = new SimulatedMailbox(cluster.schedule(), this, name);
        mailboxes.add(mailbox);
        SimulatedEnvironment environment =
                new SimulatedEnvironment(cluster.schedule(), this, mailbox, random.split(), name);
        SimulatedShard engine = machine.open(shard, this, mailbox, random.split());
        engines.add(engine);
        ObservedEngine observed =
                new ObservedEngine(cluster, mailbox, engine.engine(), sabotage, random.split());
        return new ShardParts(
                mailbox, environment, observed, event -> cluster.happened(self(), event));
    }

    /**
     * Runs a task of this process, while it lives. What it throws is the end of it, and a
     * violation.
     */
    // An error is caught as well: assertions are on.
    @SuppressWarnings("CatchingUnchecked")
    void run(Runnable task) {
        if (!alive) {
            return;
        }
        try {
            task.run();
        } catch (RuntimeException | AssertionError broken) {
            StackTraceElement[] trace = broken.getStackTrace();
            cluster.findings()
                    .broken(
                            Rule.NO_NODE_BREAKS,
                            self()
                                    + " threw "
                                    + broken
                                    + (trace.length > 0 ? " at " + trace[0] : ""));
            machine.crash();
        }
    }

    FaultInjector sabotage() {
        return sabotage;
    }

    /** Encodes the message and hands it to the network. */
    void send(NodeId to, Message message) {
        if (!alive) {
            return;
        }
        Message wanted = sabotage.ofTheRing().outgoing(to, sane(message));
        Message faulty = wanted == null ? null : sabotage.outgoing(to, wanted);
        Message said = faulty == null ? null : cluster.interceptor().outgoing(self(), to, faulty);
        if (said == null) {
            return;
        }
        NodeId target = sabotage.target(to, message);
        cluster.chronicle().sent(said);
        Packet packet = encode(said);
        cluster.narrator().sent(self(), target, packet);
        if (!admits(target)) {
            cluster.narrator().lost(self(), target, packet);
        } else if (target.equals(self())) {
            cluster.schedule()
                    .after(
                            OWN_MESSAGE_NANOS,
                            self() + " itself",
                            () -> receive(target, packet, false));
        } else {
            link(target).send(packet);
        }
    }

    private Message sane(Message message) {
        if (cluster.schedule().now() >= babblesUntilNanos) {
            return message;
        }
        Message said = babble.insteadOf(message);
        if (!said.equals(message)) {
            cluster.befell(
                    message instanceof PeerRequest
                            ? CoverageEvent.NONSENSE_ASKED
                            : CoverageEvent.GARBAGE_ANSWERED);
        }
        return said;
    }

    private static Packet encode(Message message) {
        if (!SimulatedLogs.hasCodec(message)) {
            return new Packet(
                    ((ConsensusMessage) message).message().getClass().getSimpleName(),
                    new byte[0],
                    message);
        }
        return new Packet(message.getClass().getSimpleName(), Frames.encode(message), null);
    }

    /** A message has come. */
    void receive(NodeId from, Packet packet, boolean again) {
        if (!alive) {
            return;
        }
        cluster.schedule().note(from + ">" + self() + " " + packet.name(), packet.bytes());

        try {
            if (packet.decode() instanceof MessageCodec.Known known) {
                Message said = sabotage.ofTheRing().incoming(from, known.message());
                Message heard = sabotage.incoming(said, again);
                hear(sabotage.sender(from, heard), heard);
                return;
            }
        } catch (MalformedException malformed) {
            cluster.findings()
                    .broken(
                            Rule.NO_NODE_BREAKS,
                            self() + " cannot read " + packet.name() + ": " + malformed);
            return;
        }
        cluster.findings().broken(Rule.NO_NODE_BREAKS, self() + " does not know " + packet.name());
    }

    /** Gives the node a message. */
    void hear(NodeId from, Message message) {
        run(() -> node.peerListener().received(from, message));
    }

    /** A peer has opened a connection to this process. */
    void hearsFrom(NodeId peer) {
        if (alive) {
            link(peer).signOfLife();
        }
    }

    /** Ends this process, and whatever it was about. */
    void die() {
        alive = false;
        engines.forEach(SimulatedShard::crash);
        unanswered.clear();
        mourners.forEach(mourner ->
                cluster.schedule().after(OWN_MESSAGE_NANOS, self() + " is mourned", mourner));
        for (SimulatedProcess other : cluster.processes()) {
            other.link(self()).resetBy(this);
        }
    }

    @Nullable SimulatedMetadataLog metadataLog() {
        return metadataLog;
    }

    /** Whether it has connections with that node, as far as members are concerned. */
    boolean admits(NodeId other) {
        return metadataLog == null || metadataLog.admits(other);
    }

    /** Whether it knows that the node was a member and is none any more. */
    boolean isFormer(NodeId other) {
        return metadataLog != null && metadataLog.isFormer(other);
    }

    /** The node is no member any more: all connections with it are closed permanently. */
    void partFrom(NodeId former) {
        run(() -> node.peerListener().disconnected(former));
        link(former).lose();
        SimulatedProcess there = cluster.machine(former).process();
        if (there != null) {
            there.link(self()).lose();
        }
    }

    /** A peer has said that this node is a member no more. */
    void turnedAway(NodeId by) {
        run(() -> node.peerListener().turnedAway(by, self() + " was a member"));
        leave(by + " says that it is a member no more");
    }

    /** It has no business in the cluster any more, and ends. */
    void leave(String why) {
        cluster.schedule().note(self() + " leaves", why);
        cluster.schedule()
                .after(
                        OWN_MESSAGE_NANOS,
                        self() + " has left",
                        () -> {
                            if (alive) {
                                machine.retire();
                            }
                        });
    }

    /** The task is run once this process has died. */
    void onDeath(Runnable task) {
        mourners.add(task);
    }

    /** Does nothing for so long in one of its shards. */
    void stall(int shard, long nanos) {
        mailboxes.get(shard % mailboxes.size()).stall(nanos);
    }

    /** Makes no sense in exchanges for so long. */
    void babble(long nanos) {
        cluster.schedule().note("babble", self() + " " + nanos);
        babblesUntilNanos = cluster.schedule().now() + nanos;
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

    List<ShardParts> shardParts() {
        return parts;
    }

    List<SimulatedShard> engines() {
        return engines;
    }

    /** What clients have asked of this process and not heard of. */
    Set<ClientRequest> unanswered() {
        return unanswered;
    }

    /** The machine sleeps for so long, and whatever was due happens when it wakes. */
    void sleep(long nanos) {
        for (SimulatedMailbox mailbox : mailboxes) {
            mailbox.stall(nanos);
        }
        if (cluster.scenario().fault() == PlantedFault.SLEEPS_THROUGH_LEASE) {
            clockOriginNanos -= machine.clock().shownNanos(nanos);
        }
    }

    /** By this process's monotonic clock, which began anywhere. */
    long clockNanos() {
        return clockOriginNanos + machine.clock().shownNanos(cluster.schedule().now());
    }
}
