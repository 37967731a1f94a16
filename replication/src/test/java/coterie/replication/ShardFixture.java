package coterie.replication;

import static org.assertj.core.api.Assertions.assertThatCode;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.shard.CorruptKeys;
import coterie.cluster.shard.Rings;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.shard.TreeRebuilder;
import coterie.cluster.status.StrongStatus;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.cluster.testkit.SentMessages;
import coterie.replication.quorum.RequestObserver;
import coterie.replication.repair.CommonRecords;
import coterie.replication.repair.DroppedHintRepair;
import coterie.replication.repair.RepairContext;
import coterie.replication.replica.CorruptRecords;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.ring.Ring;
import coterie.storage.StorageEngine;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.Scan;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.update.Merge;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one shard on each of the nodes n1 and n2, in virtual time. A test calls the shards'
 * components directly, and can rewrite the messages that n2 sends. All other members never respond.
 *
 * <p>A message takes 1 ms and a sync 5 ms. No background task is started.
 */
public final class ShardFixture {

    public static final NodeId N1 = new NodeId("n1");
    public static final NodeId N2 = new NodeId("n2");
    public static final Epoch EPOCH = Epoch.FIRST;

    private static final long HOP_NANOS = VirtualTime.MILLI;
    private static final long SYNC_NANOS = 5 * VirtualTime.MILLI;
    static final long UNLIMITED_BUDGET = 1L << 40;
    private static final long HINT_BYTES = 1L << 26;

    private final Ring ring;
    private final NodeSettings settings;
    private final long budgetBytesPerSecond;
    private final VirtualTime time = new VirtualTime();
    private final SentMessages sentMessages = new SentMessages();
    private final List<Event> events = new ArrayList<>();
    private final SimulatedDisk[] disks = {new SimulatedDisk(), new SimulatedDisk()};
    private final @Nullable SimulatedShard[] shards = new SimulatedShard[2];
    private final List<FakeEnvironment> environments = new ArrayList<>();
    private MessageRewriter n2Rewriter = message -> message;
    private Predicate<String> isEngineCallAccepted = _ -> true;
    private String heldEngineMethod = "";
    private final List<Callable<?>> heldEngineCalls = new ArrayList<>();
    private long n2DelayNanos;
    private FixtureNode n1;
    private FixtureNode n2;

    /** Replaces an outgoing message, or returns null to drop it. */
    @FunctionalInterface
    public interface MessageRewriter {
        @Nullable Message rewrite(Message message);
    }

    /** The shard under test, and its node's services. */
    public record FixtureNode(FakeNode node, OrdinaryShard shard, StorageEngine engine) {

        /** Makes the shard use this metadata from now on. */
        public void adopt(ClusterMetadata metadata) {
            ClusterMetadata before = context().rings().metadata();
            if (context().rings().adopt(metadata)) {
                shard.onRingChanged();
            }
            shard.onMetadataChanged(before);
        }

        public ShardContext context() {
            return shard.context();
        }

        /** A context for repair sessions that the test starts itself. */
        public RepairContext newRepairContext() {
            return new RepairContext(
                    context(), corruptRecords(), new TreeRebuilder(context(), ShardTable.RECORDS));
        }

        public CorruptRecords corruptRecords() {
            return new CorruptRecords(context(), new DroppedHintRepair(context())::onCorruptRecord);
        }
    }

    private final ClusterVersion version;

    /** Creates a cluster that includes n1 and n2, with no effective limit on background work. */
    public ShardFixture(int nodeCount, int partitions) {
        this(nodeCount, partitions, UNLIMITED_BUDGET);
    }

    /** Creates a cluster with a rate limit on each shard's background work. */
    public ShardFixture(int nodeCount, int partitions, long budgetBytesPerSecond) {
        this(nodeCount, partitions, budgetBytesPerSecond, ClusterVersion.LATEST);
    }

    ShardFixture(int nodeCount, int partitions, long budgetBytesPerSecond, ClusterVersion version) {
        this.version = version;
        ring =
                Ring.initial(
                        IntStream.rangeClosed(1, nodeCount)
                                .mapToObj(number -> Member.of(new NodeId("n" + number)))
                                .toList(),
                        partitions);
        settings =
                new NodeSettings(
                        NodeSettings.DEFAULT.siblingLimits(),
                        NodeSettings.DEFAULT.probeIntervalNanos(),
                        NodeSettings.DEFAULT.maxRequestsInFlight(),
                        HintSettings.DEFAULT,
                        new RepairSettings(false, 3_600_000, 1_000),
                        budgetBytesPerSecond);
        this.budgetBytesPerSecond = budgetBytesPerSecond;
        n1 = createNode(N1, 0);
        n2 = createNode(N2, 1);
    }

    private FixtureNode createNode(NodeId self, int index) {
        FakeEnvironment environment =
                new FakeEnvironment(
                        time,
                        new SplittableRandom(index),
                        (to, message) -> send(self, to, message));
        environments.add(environment);
        SimulatedShard shard =
                environment.openShard(
                        disks[index],
                        ring.partitioner(),
                        StorageSettings.defaults(1)
                                .withReserveBytes(0)
                                .withMaxHintBytes(HINT_BYTES),
                        SYNC_NANOS,
                        new SplittableRandom(index));
        shards[index] = shard;
        StorageEngine engine = shard.engine();
        ShardDependencies dependencies =
                new ShardDependencies(
                        environment,
                        environment,
                        index == 0 ? withCallFilter(engine) : engine,
                        events::add);
        FakeNode node = new FakeNode(self, environment, settings);
        ShardContext context =
                new ShardContext(
                        node,
                        settings,
                        dependencies,
                        new Rings(ClusterMetadata.initial(ring).upgradedTo(version)),
                        new BackgroundBudget(dependencies.environment(), budgetBytesPerSecond, 1),
                        ring.partitioner().all(),
                        0);
        OrdinaryShard ordinary =
                new OrdinaryShard(
                        context,
                        ring.partitioner().all(),
                        1,
                        _ -> new IdleObserver(),
                        new NoStrongKeys(
                                new CorruptKeys(environment, (_, onDone) -> onDone.run()),
                                StrongStatus.NONE));
        return new FixtureNode(node, ordinary, engine);
    }

    private record NoStrongKeys(CorruptKeys lostRegisters, StrongStatus status)
            implements StrongKeyDamage {
        @Override
        public void repairCorruptRegister(Key key) {}
    }

    private static final class IdleObserver implements RequestObserver {
        @Override
        public @Nullable Consumer<ReadOutcome> onRead(
                GetRequest request, QuorumSpec quorum, BucketProperties bucket) {
            return null;
        }

        @Override
        public void onWrite(
                PutRequest request, QuorumSpec quorum, BucketProperties bucket, int memberCount) {}
    }

    /**
     * Wraps the engine so that calls that the filter rejects get null, as from an overloaded
     * engine.
     */
    private StorageEngine withCallFilter(StorageEngine engine) {
        return (StorageEngine)
                Proxy.newProxyInstance(
                        StorageEngine.class.getClassLoader(),
                        new Class<?>[] {StorageEngine.class},
                        (_, method, arguments) -> {
                            if (method.getName().equals(heldEngineMethod)) {
                                heldEngineCalls.add(() -> method.invoke(engine, arguments));
                                return null;
                            }
                            boolean isScan = method.getName().equals("scan");
                            if (isEngineCallAccepted.test(
                                    isScan
                                            ? arguments[0].getClass().getSimpleName()
                                            : method.getName())) {
                                return method.invoke(engine, arguments);
                            }
                            Consumer<?> listener = (Consumer<?>) arguments[arguments.length - 1];
                            time.schedule(0, () -> listener.accept(null));
                            return null;
                        });
    }

    public Ring ring() {
        return ring;
    }

    public FixtureNode n1() {
        return n1;
    }

    public FixtureNode n2() {
        return n2;
    }

    /**
     * The records of a partition that both n1 and n2 replicate, which their repair sessions
     * compare.
     */
    public CommonRecords commonRecords(PartitionId partition) {
        Replicas replicas = n1.context().placement().readReplicas(partition);
        return Objects.requireNonNull(CommonRecords.of(partition, replicas, N1, N2));
    }

    /** Crashes n1, and restarts it on the same disk. */
    public void restartN1() {
        Objects.requireNonNull(shards[0]).crash();
        n1 = createNode(N1, 0);
    }

    public SimulatedDisk diskOfN1() {
        return disks[0];
    }

    public void rewriteMessagesFromN2(MessageRewriter rewriter) {
        n2Rewriter = rewriter;
    }

    public void delayMessagesFromN2(long millis) {
        n2DelayNanos = millis * VirtualTime.MILLI;
    }

    /**
     * Makes n1's engine act overloaded for the method names and scan class names that the filter
     * rejects.
     */
    public void setEngineCallFilter(Predicate<String> filter) {
        isEngineCallAccepted = filter;
    }

    /** Delays the calls of one method of n1's engine until {@link #releaseEngineCalls}. */
    public void holdEngineCalls(String methodName) {
        heldEngineMethod = methodName;
    }

    public void releaseEngineCalls() {
        heldEngineMethod = "";
        while (!heldEngineCalls.isEmpty()) {
            assertThatCode(heldEngineCalls.removeFirst()::call).doesNotThrowAnyException();
        }
    }

    public void advanceMillis(long millis) {
        time.advanceMillis(millis);
    }

    public long nowNanos() {
        return time.nanos();
    }

    public long wallMillis() {
        return time.wallMillis();
    }

    /** The messages of a type that a node sent, in order. */
    public <M extends Message> List<M> sentBy(NodeId from, Class<M> kind) {
        return sentMessages.sentBy(from, kind);
    }

    /** The messages of a type that were sent to a node, in order. */
    public <M extends Message> List<M> sentTo(NodeId to, Class<M> kind) {
        return sentMessages.sentTo(to, kind);
    }

    public long count(Event event) {
        return events.stream().filter(event::equals).count();
    }

    /** The key {@code k<number>} in bucket {@code b}. */
    public static Key key(int number) {
        return Key.of("b", ("k" + number).getBytes(StandardCharsets.UTF_8));
    }

    /** Generates keys of a partition, in storage order. */
    public List<Key> keysOf(PartitionId partition, int count) {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(ShardFixture::key)
                .filter(key -> ring.partitioner().of(key).equals(partition))
                .limit(count)
                .sorted(Scan.ORDER)
                .toList();
    }

    /** A single sibling that a third node wrote with the given dot counter. */
    public static Siblings siblingsWithCounter(long counter, Value value) {
        Dot dot = new Dot(new Actor(3, 1), counter);
        return Siblings.NONE.write(
                CausalContext.EMPTY,
                new Sibling(dot, VirtualTime.START_WALL_MILLIS + counter, value));
    }

    public static Siblings siblingsWithCounter(long counter) {
        return siblingsWithCounter(counter, new Content("text/plain", new byte[8]));
    }

    /** Stores a record with a replica count of 3. */
    public void store(FixtureNode node, Key key, Siblings siblings) {
        node.engine().update(key, new Merge(new ReplicatedRecord(siblings, 3), false), _ -> {});
        advanceMillis(20);
    }

    /** Stores a record with a distinct version for each key. */
    public void storeAll(FixtureNode node, List<Key> keys) {
        for (int i = 0; i < keys.size(); i++) {
            node.engine()
                    .update(
                            keys.get(i),
                            new Merge(new ReplicatedRecord(siblingsWithCounter(i + 1), 3), false),
                            _ -> {});
        }
        advanceMillis(200);
    }

    private FixtureNode nodeOf(NodeId node) {
        return node.equals(N1) ? n1 : n2;
    }

    /** Sets whether the queues for all peers are full. */
    public void setCongested(boolean isCongested) {
        environments.forEach(environment -> environment.setCongested(isCongested));
    }

    private void send(NodeId self, NodeId to, Message message) {
        Message outgoing = self.equals(N2) ? n2Rewriter.rewrite(message) : message;
        if (outgoing == null) {
            return;
        }
        sentMessages.add(self, to, outgoing);
        boolean isSimulated = to.equals(N1) || to.equals(N2);
        long extraDelayNanos = self.equals(N2) ? n2DelayNanos : 0;
        if (isSimulated) {
            time.schedule(HOP_NANOS + extraDelayNanos, () -> deliver(self, to, outgoing));
        }
    }

    private void deliver(NodeId from, NodeId to, Message message) {
        switch (message) {
            case PeerRequest<?> request -> nodeOf(to).shard().serve(from, request);
            case PeerReply reply -> nodeOf(to).context().onReply(from, reply);
            default -> throw new AssertionError("a shard has sent " + message);
        }
    }
}
