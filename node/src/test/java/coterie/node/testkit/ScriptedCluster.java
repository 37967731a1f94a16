package coterie.node.testkit;

import static coterie.cluster.testkit.TestRings.ringOf;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.membership.DiskRegistry;
import coterie.cluster.message.Message;
import coterie.cluster.message.RingReport;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.settings.RingSettings;
import coterie.cluster.status.Health;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.cluster.testkit.InstantLog;
import coterie.cluster.testkit.Network;
import coterie.cluster.testkit.SentMessages;
import coterie.features.strong.StrongShard;
import coterie.features.strong.replica.RegisterDigests;
import coterie.node.Node;
import coterie.replication.rollback.RollbackInputs;
import coterie.replication.rollback.RunHistory;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.StorageEngine;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.Salvage;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.update.Merge;
import coterie.storage.update.Slot;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Siblings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * A test cluster of real single-shard nodes in virtual time. Its metadata log is an {@link
 * InstantLog}, so the test drives each step of a ring change itself.
 *
 * <p>A message takes 1 ms and a sync 2 ms.
 */
public final class ScriptedCluster {

    private static final long HOP_NANOS = VirtualTime.MILLI;
    private static final long SYNC_NANOS = 2 * VirtualTime.MILLI;
    private static final long TOMBSTONE_MIN_AGE_MILLIS = 1_000;

    private final VirtualTime time = new VirtualTime();
    private final Network network = new Network(time, HOP_NANOS);
    private final SortedMap<NodeId, SimulatedDisk> disks = new TreeMap<>();
    private final SortedMap<NodeId, byte[]> runHistories = new TreeMap<>();
    private final SortedMap<NodeId, Long> fileIdentities = new TreeMap<>();
    private final SortedMap<NodeId, Long> acceptedCopyIds = new TreeMap<>();
    private final SortedMap<NodeId, RunningNode> runningNodes = new TreeMap<>();
    private final Set<NodeId> isolated = new TreeSet<>();
    private final List<Event> events = new ArrayList<>();
    private final SentMessages sentMessages = new SentMessages();
    private final boolean hasAntiEntropy;
    private final long budgetBytesPerSecond;
    private BiPredicate<NodeId, Message> messageFilter = (_, _) -> true;
    private StorageSettings storage =
            StorageSettings.defaults(1).withReserveBytes(0).withMaxHintBytes(1 << 20);
    private InstantLog log;
    private boolean canCommit = true;
    private int readCheckPercent;
    private long lastCheckId;

    /** Creates and starts the nodes, which are named n1, n2 and so on. */
    public ScriptedCluster(int nodes, int partitions) {
        this(nodes, partitions, ClusterVersion.LATEST);
    }

    /** Creates a cluster that stays at this version until it is {@linkplain #upgrade upgraded}. */
    public ScriptedCluster(int nodes, int partitions, ClusterVersion version) {
        this(ringOf(nodes, partitions), version, false);
    }

    /**
     * @param hasAntiEntropy whether replicas are compared after a start, and every hour
     */
    public ScriptedCluster(Ring ring, ClusterVersion version, boolean hasAntiEntropy) {
        this(ring, version, hasAntiEntropy, 1L << 40);
    }

    private ScriptedCluster(
            Ring ring, ClusterVersion version, boolean hasAntiEntropy, long budgetBytesPerSecond) {
        this.hasAntiEntropy = hasAntiEntropy;
        this.budgetBytesPerSecond = budgetBytesPerSecond;
        log = new InstantLog(ClusterMetadata.initial(ring).upgradedTo(version), this::canCommit);
        ring.members().forEach(member -> start(member.id().value()));
    }

    /** A cluster whose background work is throttled as by default. Otherwise it is unlimited. */
    public static ScriptedCluster withAdaptiveBudget(Ring ring) {
        return new ScriptedCluster(ring, ClusterVersion.LATEST, false, 0);
    }

    public static NodeId id(String name) {
        return new NodeId(name);
    }

    /** One run of a node, from start to stop. */
    private final class RunningNode {
        private final NodeId self;
        private final SimulatedShard shard;
        private final Node node;
        private final FakeEnvironment environment =
                new FakeEnvironment(time, new SplittableRandom(time.scheduledCount()), this::send);

        RunningNode(NodeId self) {
            this.self = self;
            SplittableRandom diskRandom = new SplittableRandom(time.scheduledCount());
            shard =
                    environment.openShard(
                            disks.computeIfAbsent(self, _ -> new SimulatedDisk()),
                            membership().ring().partitioner(),
                            storage.withRegisterDigester(RegisterDigests.DIGESTER),
                            SYNC_NANOS,
                            diskRandom);
            NodeSettings settings =
                    new NodeSettings(
                            NodeSettings.DEFAULT.siblingLimits(),
                            NodeSettings.DEFAULT.probeIntervalNanos(),
                            NodeSettings.DEFAULT.maxRequestsInFlight(),
                            NodeSettings.DEFAULT.maxRecordMemoryBytes(),
                            HintSettings.DEFAULT,
                            new RepairSettings(hasAntiEntropy, 3_600_000, TOMBSTONE_MIN_AGE_MILLIS),
                            budgetBytesPerSecond,
                            RingSettings.DEFAULT,
                            readCheckPercent);
            node =
                    new Node(
                            self,
                            metadata(),
                            settings,
                            List.of(
                                    new ShardDependencies(
                                            environment, environment, shard.engine(), events::add)),
                            log.open(self, environment),
                            new RollbackInputs(
                                    environment.random().nextLong(),
                                    runHistoryOf(self),
                                    fileIdentities.getOrDefault(self, 1L),
                                    this::save,
                                    0,
                                    false,
                                    acceptedCopyIds.getOrDefault(self, 0L),
                                    0));
        }

        private void save(byte[] state, Runnable onDurable) {
            environment.runAfter(SYNC_NANOS, () -> runHistories.put(self, state));
            environment.runAfter(SYNC_NANOS, onDurable);
        }

        private void send(NodeId to, Message message) {
            if (isolated.contains(self) || isolated.contains(to)) {
                return;
            }
            if (message instanceof RingReport report) {
                node.peerListener().onMessage(to, log.replyTo(report));
                return;
            }
            sentMessages.add(self, to, message);
            network.send(
                    self,
                    to,
                    () -> {
                        RunningNode recipient = runningNodes.get(to);
                        if (recipient != null && messageFilter.test(to, message)) {
                            recipient.node.peerListener().onMessage(self, message);
                        }
                    });
        }
    }

    private RunHistory runHistoryOf(NodeId self) {
        byte[] bytes = runHistories.get(self);
        try {
            return bytes == null ? RunHistory.NONE : RunHistory.decode(bytes);
        } catch (MalformedException malformed) {
            throw new IllegalStateException(malformed);
        }
    }

    /** Applies to the nodes that start afterwards. */
    public void checkAllReads() {
        readCheckPercent = 100;
    }

    /** Starts a node on its existing disk, or on an empty one. */
    public void start(String name) {
        RunningNode running = new RunningNode(id(name));
        runningNodes.values().forEach(other -> other.node.peerListener().onConnected(id(name)));
        runningNodes.put(id(name), running);

        running.node.start();
    }

    private boolean canCommit(NodeId proposer) {
        return canCommit && !isolated.contains(proposer);
    }

    /** Sets whether the log commits the nodes' own proposals. Leases are granted either way. */
    public void setCanCommit(boolean canCommit) {
        this.canCommit = canCommit;
    }

    /**
     * Makes nodes that start after this call split Merkle tree leaves that have more than this many
     * records.
     */
    public void splitLeavesAbove(int records) {
        storage = storage.withRecordsPerLeaf(records);
    }

    /** Shuts the node down cleanly. */
    public void stop(String name) {
        engine(name).close(() -> {});
        advanceMillis(10);
        crash(name);
    }

    /** A copy of a node's data directory, for {@link #restoreDirectory}. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record DirectoryCopy(SimulatedDisk disk, byte[] runHistory) {}

    public DirectoryCopy copyDirectory(String name) {
        return new DirectoryCopy(
                disk(name).copy(), Objects.requireNonNull(runHistories.get(id(name))));
    }

    /** Replaces a stopped node's data directory with the copy. */
    public void restoreDirectory(String name, DirectoryCopy copy) {
        disks.put(id(name), copy.disk().copy());
        runHistories.put(id(name), copy.runHistory());
    }

    /** Lets the node's later starts serve from this copy, even if it is outdated. */
    public void acceptOldCopy(String name, long copyId) {
        acceptedCopyIds.put(id(name), copyId);
    }

    /**
     * Makes a stopped node's files look as if they had been copied, by changing their file system
     * identity.
     */
    public void changeFileIdentity(String name) {
        fileIdentities.put(id(name), fileIdentities.getOrDefault(id(name), 1L) + 1);
    }

    public void crash(String name) {
        RunningNode crashed = runningNode(name);
        crashed.environment.crash();
        crashed.shard.crash();
        runningNodes.remove(id(name));
        runningNodes.values().forEach(other -> other.node.peerListener().onDisconnected(id(name)));
    }

    /** Replaces a stopped node's disk with an empty one. */
    public void wipe(String name) {
        disks.remove(id(name));
        runHistories.remove(id(name));
    }

    /** Salvages a stopped node's shard. */
    public Salvage.Result salvage(String name) throws IOException {
        Partitioner partitioner = membership().ring().partitioner();
        return disk(name)
                .salvage(
                        new Salvage.Shard(
                                partitioner,
                                partitioner.all(),
                                storage,
                                true,
                                StrongShard::expiryOfRegister,
                                time.wallMillis(),
                                new SplittableRandom(time.scheduledCount()),
                                false));
    }

    /** Corrupts the node's record of the key, or its register if there is no record. */
    public void corrupt(String name, Key key) {
        if (runningNodes.containsKey(id(name))) {
            runningNode(name).shard.requestFlush();
            advanceMillis(20);
        }
        SimulatedDisk disk = disk(name);
        byte[] row = KeyCodec.recordKey(membership().ring().partitioner().of(key), key);
        if (!disk.corrupt(ShardTable.RECORDS, row) && !disk.corrupt(ShardTable.REGISTERS, row)) {
            throw new IllegalArgumentException(name + " has no record or register for " + key);
        }
    }

    /** Disconnects the node, and drops all further messages to and from it. */
    public void isolate(String name) {
        isolated.add(id(name));
        runningNodes.values().forEach(other -> other.node.peerListener().onDisconnected(id(name)));
        runningNodes.keySet().stream()
                .filter(other -> !other.equals(id(name)))
                .forEach(runningNode(name).node.peerListener()::onDisconnected);
    }

    public void delayMessages(long millis) {
        network.setDelay(() -> millis * VirtualTime.MILLI);
    }

    public void reconnect(String name) {
        isolated.remove(id(name));
        runningNodes.values().forEach(other -> other.node.peerListener().onConnected(id(name)));
        runningNodes.keySet().forEach(runningNode(name).node.peerListener()::onConnected);
    }

    /**
     * Delivers only the messages that the filter accepts. It receives the recipient and the message
     * on arrival.
     */
    public void setMessageFilter(BiPredicate<NodeId, Message> filter) {
        messageFilter = filter;
    }

    private RunningNode runningNode(String name) {
        return Objects.requireNonNull(runningNodes.get(id(name)), name + " is not running");
    }

    public SimulatedDisk disk(String name) {
        return Objects.requireNonNull(disks.get(id(name)));
    }

    public Node node(String name) {
        return runningNode(name).node;
    }

    public StorageEngine engine(String name) {
        return shard(name).engine();
    }

    public SimulatedShard shard(String name) {
        return runningNode(name).shard;
    }

    public long nanos() {
        return time.nanos();
    }

    public void advanceMillis(long millis) {
        time.advanceMillis(millis);
    }

    /** Advances time until no node is starting, because requests avoid such a node. */
    public void awaitStart() {
        do {
            advanceMillis(10);
        } while (runningNodes.values().stream().anyMatch(this::knowsStartingNode));
    }

    private boolean knowsStartingNode(RunningNode running) {
        return runningNodes.keySet().stream()
                .map(running.node::healthOf)
                .anyMatch(Health.STARTING::equals);
    }

    /**
     * Records the node's disk id in the metadata, now and whenever it changes. Strong keys need it.
     *
     * @param epochRequests receives a task that begins each epoch that the node requests
     */
    public void registerDisk(String name, Consumer<Runnable> epochRequests) {
        DiskRegistry registry =
                new DiskRegistry() {
                    @Override
                    public void onDiskId(long diskId) {
                        applyMetadata(new Command.SetDisk(id(name), diskId));
                    }

                    @Override
                    public void beginEpoch(Consumer<Epoch> listener) {
                        epochRequests.accept(() -> {
                            applyMetadata(new Command.BeginEpoch());
                            listener.accept(membership().epoch());
                        });
                    }
                };
        node(name).loadDiskId(registry);
    }

    /** Tells the running nodes the time, as a leader would. Expiry needs it. */
    public void grantClusterTime() {
        long millis = time.wallMillis();
        runningNodes
                .values()
                .forEach(running -> running.node.clock().onTimeGranted(millis, millis));
    }

    /** Sets all wall clocks ahead at once, as a faulty time server does. */
    public void jumpWallClocks(long millis) {
        time.jumpWallClock(millis);
    }

    /** Defers the tasks of all nodes, so that a long time passes without its periodic work. */
    public void pauseAll(long millis) {
        runningNodes.values().forEach(node -> node.environment.pause(millis * VirtualTime.MILLI));
    }

    /** Applies a command to the cluster metadata, and passes the result to all running nodes. */
    public void applyMetadata(Command command) {
        CommandResult applied = StoredMetadata.apply(metadata(), command);
        if (applied.rejection() != null) {
            throw new IllegalArgumentException(command + ": " + applied.rejection());
        }
        log.commit(command);
        if (!metadata().needsMigration()) {
            metadata().buckets().changing().forEach(this::beginCheck);
        }
    }

    /** Gives a change of n or w its id, as a leader would. Until then, no copy is final. */
    private void beginCheck(String bucket, BucketProperties properties) {
        if (properties.quorumChange().checkId() == 0) {
            log.commit(new Command.BeginQuorumCheck(bucket, ++lastCheckId));
        }
    }

    /** Replaces the metadata, which no running node could follow. */
    public void replaceMetadata(ClusterMetadata replacement) {
        if (!runningNodes.isEmpty()) {
            throw new IllegalStateException(runningNodes.keySet() + " are running");
        }
        log = new InstantLog(replacement, this::canCommit);
    }

    /** Makes the upgrade final, whether or not hints remain. */
    public void upgrade(ClusterVersion version) {
        applyMetadata(new Command.Upgrade(version, membership().epoch()));
        applyMetadata(new Command.HintsDrained(membership().epoch()));
    }

    public void beginRingChange(RingChange change) {
        applyMetadata(new Command.Begin(change, null));
        advanceMillis(1);
    }

    public void join(String name) {
        beginRingChange(new RingChange.Join(Member.of(id(name))));
    }

    /** Takes the next step of the ring change, whether or not the nodes are ready. */
    public void advanceRingChange() {
        applyMetadata(new Command.Advance(membership().epoch()));
        advanceMillis(1);
    }

    public void cancelRingChange() {
        applyMetadata(new Command.Cancel());
        advanceMillis(1);
    }

    /**
     * Records in the metadata that the node has dropped the partitions that it no longer
     * replicates.
     */
    public void confirmDropped(String name) {
        Epoch dropEpoch = Objects.requireNonNull(membership().pendingDrops().get(id(name)));
        applyMetadata(new Command.Dropped(id(name), dropEpoch));
        advanceMillis(1);
    }

    /**
     * Notifies every node that all members have reached the current epoch, so that transfers can
     * start.
     */
    public void allowTransfers() {
        runningNodes.values().forEach(running -> running.node.allowFetching(membership().epoch()));
        advanceMillis(1);
    }

    public ClusterMetadata metadata() {
        return log.state();
    }

    public Membership membership() {
        return metadata().membership();
    }

    public TransferStatus transferStatus(String name) {
        return node(name).transfers().getFirst();
    }

    /** The number of unfinished incoming transfers on all running nodes. */
    public int fetchesLeft() {
        return runningNodes.keySet().stream()
                .mapToInt(name -> transferStatus(name.value()).fetchesLeft())
                .sum();
    }

    public int dropsLeft() {
        return runningNodes.keySet().stream()
                .mapToInt(name -> transferStatus(name.value()).dropsLeft())
                .sum();
    }

    /** How often the event has occurred on all nodes together. */
    public long count(Event event) {
        return events.stream().filter(event::equals).count();
    }

    public <M extends Message> List<M> sentBy(String from, Class<M> kind) {
        return sentMessages.sentBy(id(from), kind);
    }

    /** Frees the memory of the messages sent so far. */
    public void clearSentMessages() {
        sentMessages.clear();
    }

    public NodeId senderOf(Message message) {
        return sentMessages.senderOf(message);
    }

    /** Stores a record directly on one node, without replication. */
    public void store(String name, Key key, Siblings siblings, int replicaCount) {
        update(
                name,
                new Slot.LocalReplica(key),
                new Merge(new ReplicatedRecord(siblings, replicaCount), false));
    }

    /** Applies an update at a node, and waits until it is durable. */
    public void update(String name, Slot slot, Update update) {
        List<UpdateOutcome> results = new ArrayList<>();
        engine(name).update(slot, update, results::add);
        for (int tries = 0; results.isEmpty() && tries < 100; tries++) {
            advanceMillis(5);
        }
        if (!(results.getFirst() instanceof UpdateOutcome.Durable)) {
            throw new IllegalStateException(results.toString());
        }
    }

    public RecordLookup readLocal(String name, Key key) {
        List<RecordLookup> results = new ArrayList<>();
        engine(name).read(key, results::add);
        advanceMillis(5);
        return results.getFirst();
    }

    public boolean hasRecord(NodeId node, Key key) {
        return readLocal(node.value(), key) instanceof RecordLookup.Found;
    }

    /** The target ring of the change in progress, or the current ring if there is no change. */
    public Ring targetRing() {
        var change = membership().pendingChange();
        return change == null ? membership().ring() : change.targetRing();
    }
}
