package coterie.replication;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.quorum.replica.Completeness;
import coterie.replication.repair.CommonRecords;
import coterie.replication.repair.RepairContext;
import coterie.replication.repair.TreeRebuild;
import coterie.replication.repair.hint.DroppedHintRepair;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.Event;
import coterie.replication.shard.HintSettings;
import coterie.replication.shard.NodeSettings;
import coterie.replication.shard.RepairSettings;
import coterie.replication.shard.Rings;
import coterie.replication.shard.ShardContext;
import coterie.replication.shard.ShardParts;
import coterie.replication.testkit.FakeEnvironment;
import coterie.replication.testkit.SentMessages;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.storage.Merge;
import coterie.storage.Scan;
import coterie.storage.SharedRecord;
import coterie.storage.StorageEngine;
import coterie.storage.core.StorageSettings;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.testkit.VirtualTime;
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
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The one shard of each of the nodes n1 and n2 of a cluster, in virtual time, with its roles laid
 * open: so that a test begins what it is about, and n2 says what the test wants. All other members
 * are silent.
 *
 * <p>A message takes 1 ms and a sync 5 ms. Nothing runs of its own accord.
 */
public final class ShardFixture {

    public static final NodeId ONE = new NodeId("n1");
    public static final NodeId TWO = new NodeId("n2");
    public static final Epoch EPOCH = Epoch.FIRST;

    private static final long HOP_NANOS = VirtualTime.MILLI;
    private static final long SYNC_NANOS = 5 * VirtualTime.MILLI;
    private static final long UNHURRIED = 1L << 40;
    private static final long HINT_BYTES = 1L << 26;

    private final Ring ring;
    private final NodeSettings settings;
    private final long budgetBytes;
    private final VirtualTime time = new VirtualTime();
    private final SentMessages spoken = new SentMessages();
    private final List<Event> events = new ArrayList<>();
    private final SimulatedDisk[] disks = {new SimulatedDisk(), new SimulatedDisk()};
    private final @Nullable SimulatedShard[] shards = new SimulatedShard[2];
    private final List<FakeEnvironment> environments = new ArrayList<>();
    private Distortion distortion = message -> message;
    private Predicate<String> heard = _ -> true;
    private long twoIsLateNanos;
    private Actors one;
    private Actors two;

    /** What a node says in place of a message: null for nothing. */
    @FunctionalInterface
    public interface Distortion {
        @Nullable Message of(Message message);
    }

    /**
     * A node and the shard that a test plays with; the node has another one, which does nothing.
     */
    public record Actors(Node node, Shard shard, StorageEngine engine) {

        public ShardContext context() {
            return shard.context();
        }

        /** That of comparisons which a test begins itself. */
        public RepairContext repair() {
            return new RepairContext(context(), completeness(), new TreeRebuild(context()));
        }

        public Completeness completeness() {
            return new Completeness(context(), new DroppedHintRepair(context()));
        }
    }

    /** A cluster of so many nodes, n1 and n2 among them. */
    public ShardFixture(int nodes, int partitions) {
        this(nodes, partitions, UNHURRIED);
    }

    /** The same, where a shard may spend so many bytes a second in the background. */
    public ShardFixture(int nodes, int partitions, long budgetBytes) {
        ring =
                Ring.initial(
                        IntStream.rangeClosed(1, nodes)
                                .mapToObj(number -> Member.of(new NodeId("n" + number)))
                                .toList(),
                        partitions);
        settings =
                new NodeSettings(
                        NodeSettings.DEFAULT.siblings(),
                        NodeSettings.DEFAULT.probeIntervalNanos(),
                        NodeSettings.DEFAULT.requestsInFlight(),
                        HintSettings.DEFAULT,
                        new RepairSettings(false, 3_600_000, 1_000),
                        budgetBytes);
        this.budgetBytes = budgetBytes;
        one = enter(ONE, 0);
        two = enter(TWO, 1);
    }

    private Actors enter(NodeId self, int place) {
        FakeEnvironment environment =
                new FakeEnvironment(
                        time,
                        new SplittableRandom(place),
                        (to, message) -> send(self, to, message));
        environments.add(environment);
        SimulatedShard shard =
                environment.open(
                        disks[place],
                        ring.partitioner(),
                        StorageSettings.defaults(1).withReserveBytes(0).withHintBytes(HINT_BYTES),
                        SYNC_NANOS,
                        new SplittableRandom(place));
        shards[place] = shard;
        StorageEngine engine = shard.engine();
        ShardParts parts =
                new ShardParts(
                        environment,
                        environment,
                        place == 0 ? overheard(engine) : engine,
                        events::add);
        Node node = new Node(self, ClusterMetadata.initial(ring), settings, List.of(parts));
        ShardContext context =
                new ShardContext(
                        node,
                        settings,
                        parts,
                        new Rings(node.agreed()),
                        new BackgroundBudget(parts.environment(), budgetBytes, 1),
                        0);
        return new Actors(node, new Shard(parts, context, ring.partitioner().all(), 1), engine);
    }

    /** Passes on only those calls that are heard; to others the engine has too much to do. */
    private StorageEngine overheard(StorageEngine engine) {
        return (StorageEngine)
                Proxy.newProxyInstance(
                        StorageEngine.class.getClassLoader(),
                        new Class<?>[] {StorageEngine.class},
                        (_, method, arguments) -> {
                            boolean isScan = method.getName().equals("scan");
                            if (heard.test(
                                    isScan
                                            ? arguments[0].getClass().getSimpleName()
                                            : method.getName())) {
                                return method.invoke(engine, arguments);
                            }
                            Consumer<?> asker = (Consumer<?>) arguments[arguments.length - 1];
                            time.later(0, () -> asker.accept(null));
                            return null;
                        });
    }

    public Ring ring() {
        return ring;
    }

    public Actors one() {
        return one;
    }

    public Actors two() {
        return two;
    }

    /** What n1 compares with n2, of a partition of both. */
    public CommonRecords common(PartitionId partition) {
        List<NodeId> replicas = one.context().holders().now(partition);
        return Objects.requireNonNull(CommonRecords.of(partition, replicas, ONE, TWO));
    }

    /** Starts n1 again, on the disk that it has, as if its process had been killed. */
    public void restartOne() {
        Objects.requireNonNull(shards[0]).crash();
        one = enter(ONE, 0);
    }

    public SimulatedDisk diskOfOne() {
        return disks[0];
    }

    /** From now on n2 says this in place of what it would say, or nothing where that is null. */
    public void distort(Distortion lie) {
        distortion = lie;
    }

    /** From now on what n2 says takes so much longer. */
    public void delayTwo(long millis) {
        twoIsLateNanos = millis * VirtualTime.MILLI;
    }

    /**
     * From now on the engine of n1 has too much to do for the methods and kinds of scan for which
     * this is false.
     */
    public void engineHears(Predicate<String> names) {
        heard = names;
    }

    /** Lets time pass. */
    public void pass(long millis) {
        time.pass(millis);
    }

    public long nowNanos() {
        return time.nanos();
    }

    public long wallMillis() {
        return time.wallMillis();
    }

    /** What was said of a kind, in its order. */
    public <M extends Message> List<M> said(NodeId from, Class<M> kind) {
        return spoken.by(from, kind);
    }

    /** What a node was told of a kind, in its order. */
    public <M extends Message> List<M> saidTo(NodeId to, Class<M> kind) {
        return spoken.to(to, kind);
    }

    /** How often something happened. */
    public long count(Event event) {
        return events.stream().filter(event::equals).count();
    }

    /** Keys of a bucket, without end, in the order of their names. */
    public static Key key(int number) {
        return Key.of("b", ("k" + number).getBytes(StandardCharsets.UTF_8));
    }

    /** So many keys of a partition, in the order of records. */
    public List<Key> keysOf(PartitionId partition, int count) {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(ShardFixture::key)
                .filter(key -> ring.partitioner().of(key).equals(partition))
                .limit(count)
                .sorted(Scan.ORDER)
                .toList();
    }

    /** A version that some third node wrote. */
    public static Siblings written(long counter, Value value) {
        Dot dot = new Dot(new Actor(3, 1), counter);
        return Siblings.NONE.write(
                CausalContext.EMPTY, new Sibling(dot, VirtualTime.WALL_MILLIS + counter, value));
    }

    public static Siblings written(long counter) {
        return written(counter, new Content("text/plain", new byte[8]));
    }

    /** Stores a record of three copies. */
    public void store(Actors at, Key key, Siblings siblings) {
        at.engine().update(key, new Merge(new SharedRecord(siblings, 3), false), _ -> {});
        pass(20);
    }

    /** Stores a lot of them, each with a version of its own. */
    public void storeAll(Actors at, List<Key> keys) {
        for (int i = 0; i < keys.size(); i++) {
            at.engine()
                    .update(
                            keys.get(i),
                            new Merge(new SharedRecord(written(i + 1), 3), false),
                            _ -> {});
        }
        pass(200);
    }

    private Actors actors(NodeId node) {
        return node.equals(ONE) ? one : two;
    }

    /** Sets whether the queues for all peers are full. */
    public void congest(boolean isSo) {
        environments.forEach(environment -> environment.congest(isSo));
    }

    private void send(NodeId self, NodeId to, Message message) {
        Message said = self.equals(TWO) ? distortion.of(message) : message;
        if (said == null) {
            return;
        }
        spoken.add(self, to, said);
        boolean onStage = to.equals(ONE) || to.equals(TWO);
        long late = self.equals(TWO) ? twoIsLateNanos : 0;
        if (onStage) {
            time.later(HOP_NANOS + late, () -> arrive(self, to, said));
        }
    }

    private void arrive(NodeId from, NodeId to, Message message) {
        switch (message) {
            case PeerRequest<?> request -> actors(to).shard().serve(from, request);
            case PeerReply reply -> actors(to).shard().take(from, reply);
            default -> actors(to).node().peerListener().received(from, message);
        }
    }
}
