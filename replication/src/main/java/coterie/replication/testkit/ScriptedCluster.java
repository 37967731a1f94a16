package coterie.replication.testkit;

import coterie.replication.Node;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.CommandResult;
import coterie.replication.shard.Event;
import coterie.replication.shard.HintSettings;
import coterie.replication.shard.NodeSettings;
import coterie.replication.shard.RepairSettings;
import coterie.replication.shard.ShardParts;
import coterie.replication.strong.rollback.RollbackInputs;
import coterie.replication.strong.rollback.RunHistory;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.IncomingReplica;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.Merge;
import coterie.storage.RecordLookup;
import coterie.storage.SharedRecord;
import coterie.storage.Slot;
import coterie.storage.StorageEngine;
import coterie.storage.Update;
import coterie.storage.UpdateOutcome;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.StorageSettings;
import coterie.storage.table.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

/**
 * A test cluster of whole single-shard nodes in virtual time. It has no voters and no leader; the
 * test drives each step of a ring change itself.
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
    private final SortedMap<NodeId, byte[]> lives = new TreeMap<>();
    private final SortedMap<NodeId, Long> identities = new TreeMap<>();
    private final SortedMap<NodeId, RunningNode> actors = new TreeMap<>();
    private final Set<NodeId> silent = new TreeSet<>();
    private final List<Event> events = new ArrayList<>();
    private final SentMessages spoken = new SentMessages();
    private BiPredicate<NodeId, Message> onArrival = (_, _) -> true;
    private StorageSettings storage =
            StorageSettings.defaults(1).withReserveBytes(0).withHintBytes(1 << 20);
    private ClusterMetadata agreed;

    /** A cluster of so many nodes, all of which run. */
    public ScriptedCluster(int nodes, int partitions) {
        List<Member> members =
                IntStream.rangeClosed(1, nodes).mapToObj(i -> Member.of(id("n" + i))).toList();
        agreed = ClusterMetadata.initial(Ring.initial(members, partitions));
        members.forEach(member -> start(member.id().value()));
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
                new FakeEnvironment(time, new SplittableRandom(time.planned()), this::send);

        RunningNode(NodeId self) {
            this.self = self;
            SplittableRandom forDisk = new SplittableRandom(time.planned());
            shard =
                    environment.open(
                            disks.computeIfAbsent(self, _ -> new SimulatedDisk()),
                            membership().ring().partitioner(),
                            storage,
                            SYNC_NANOS,
                            forDisk);
            NodeSettings settings =
                    new NodeSettings(
                            NodeSettings.DEFAULT.siblings(),
                            NodeSettings.DEFAULT.probeIntervalNanos(),
                            NodeSettings.DEFAULT.requestsInFlight(),
                            HintSettings.DEFAULT,
                            new RepairSettings(false, 3_600_000, TOMBSTONE_MIN_AGE_MILLIS),
                            1L << 40);
            node =
                    new Node(
                            self,
                            agreed,
                            settings,
                            List.of(
                                    new ShardParts(
                                            environment, environment, shard.engine(), events::add)),
                            null,
                            new RollbackInputs(
                                    environment.random().nextLong(),
                                    livesOf(self),
                                    identities.getOrDefault(self, 1L),
                                    this::save));
        }

        private void save(byte[] state, Runnable durable) {
            environment.later(SYNC_NANOS, () -> lives.put(self, state));
            environment.later(SYNC_NANOS, durable);
        }

        private void send(NodeId to, Message message) {
            if (silent.contains(self) || silent.contains(to)) {
                return;
            }
            spoken.add(self, to, message);
            network.send(
                    self,
                    to,
                    () -> {
                        RunningNode there = actors.get(to);
                        if (there != null && onArrival.test(to, message)) {
                            there.node.peerListener().received(self, message);
                        }
                    });
        }
    }

    private RunHistory livesOf(NodeId self) {
        byte[] bytes = lives.get(self);
        try {
            return bytes == null ? RunHistory.NONE : RunHistory.decode(bytes);
        } catch (MalformedException malformed) {
            throw new IllegalStateException(malformed);
        }
    }

    /** Starts a node on the disk that it has, or on an empty one. */
    public void start(String name) {
        RunningNode actor = new RunningNode(id(name));
        actors.values().forEach(other -> other.node.peerListener().connected(id(name)));
        actors.put(id(name), actor);
        actor.node.start();
    }

    /** Nodes that start from now on split Merkle tree leaves above so many records. */
    public void splitLeavesAbove(int records) {
        storage = storage.withLeafRecords(records);
    }

    /** Ends the node in order. */
    public void stop(String name) {
        engine(name).close(() -> {});
        pass(10);
        crash(name);
    }

    /** What is on the disk of a node, for {@link #putBack}. */
    @SuppressWarnings("ArrayRecordComponent") // handed on, compared by nobody
    public record DirectoryCopy(SimulatedDisk disk, byte[] lives) {}

    public DirectoryCopy copy(String name) {
        return new DirectoryCopy(disk(name).copy(), Objects.requireNonNull(lives.get(id(name))));
    }

    /** Puts a copy in the place of what a node has that does not run. */
    public void putBack(String name, DirectoryCopy copy) {
        disks.put(id(name), copy.disk().copy());
        lives.put(id(name), copy.lives());
    }

    /** Gives a stopped node's files another identity, as copying them one by one does. */
    public void copyFiles(String name) {
        identities.put(id(name), identities.getOrDefault(id(name), 1L) + 1);
    }

    public void crash(String name) {
        RunningNode gone = actor(name);
        gone.environment.crash();
        gone.shard.crash();
        actors.remove(id(name));
        actors.values().forEach(other -> other.node.peerListener().disconnected(id(name)));
    }

    /** Puts an empty disk in the place of that of a node that does not run. */
    public void wipe(String name) {
        disks.remove(id(name));
        lives.remove(id(name));
    }

    /** Damages the record, or else the register, that the node holds. */
    public void damage(String name, Key key) {
        if (actors.containsKey(id(name))) {
            actor(name).shard.drain();
            pass(20);
        }
        SimulatedDisk disk = disk(name);
        byte[] row = KeyCodec.recordKey(membership().ring().partitioner().of(key), key);
        if (!disk.corrupt(ShardTable.RECORDS, row) && !disk.corrupt(ShardTable.CELLS, row)) {
            throw new IllegalArgumentException(name + " holds nothing of " + key);
        }
    }

    /** From now on nobody hears the node, and it hears nobody. */
    public void silence(String name) {
        silent.add(id(name));
        actors.values().forEach(other -> other.node.peerListener().disconnected(id(name)));
        actors.keySet().stream()
                .filter(other -> !other.equals(id(name)))
                .forEach(actor(name).node.peerListener()::disconnected);
    }

    public void delayMessages(long millis) {
        network.setDelay(() -> millis * VirtualTime.MILLI);
    }

    public void endSilence(String name) {
        silent.remove(id(name));
        actors.values().forEach(other -> other.node.peerListener().connected(id(name)));
        actors.keySet().forEach(actor(name).node.peerListener()::connected);
    }

    /** From now on a message that arrives is heard only where this is true. */
    public void onArrival(BiPredicate<NodeId, Message> hears) {
        onArrival = hears;
    }

    private RunningNode actor(String name) {
        return Objects.requireNonNull(actors.get(id(name)), name + " does not run");
    }

    public SimulatedDisk disk(String name) {
        return Objects.requireNonNull(disks.get(id(name)));
    }

    public Node node(String name) {
        return actor(name).node;
    }

    public StorageEngine engine(String name) {
        return shard(name).engine();
    }

    public SimulatedShard shard(String name) {
        return actor(name).shard;
    }

    public void pass(long millis) {
        time.pass(millis);
    }

    /** Sets all wall clocks ahead at once, as a faulty time server does. */
    public void jumpWallClocks(long millis) {
        time.jumpWallClock(millis);
    }

    /** The cluster agrees on something, and all that run adopt it. */
    public void agree(Command command) {
        CommandResult applied = agreed.apply(command);
        if (applied.rejected() != null) {
            throw new IllegalArgumentException(command + ": " + applied.rejected());
        }
        agreed = applied.state();
        actors.values().forEach(actor -> actor.node.adopt(agreed));
    }

    public void begin(RingChange change) {
        agree(new Command.Begin(change, null));
        pass(1);
    }

    public void join(String name) {
        begin(new RingChange.Join(Member.of(id(name))));
    }

    /** The next step of the change is taken, whether or not anybody is ready. */
    public void advance() {
        agree(new Command.Advance(membership().epoch()));
        pass(1);
    }

    public void cancel() {
        agree(new Command.Cancel());
        pass(1);
    }

    /** The cluster has heard that the node has dropped what it had to drop. */
    public void dropped(String name) {
        Epoch since = Objects.requireNonNull(membership().dropping().get(id(name)));
        agree(new Command.Dropped(id(name), since));
        pass(1);
    }

    /** Every member is told that all have come to this epoch. */
    public void allMayFetch() {
        actors.values().forEach(actor -> actor.node.mayFetch(membership().epoch()));
        pass(1);
    }

    public Membership membership() {
        return agreed.membership();
    }

    public TransferStatus status(String name) {
        return node(name).transfers().getFirst();
    }

    /** How many new replicas are not made yet, at all nodes that run. */
    public int fetchesLeft() {
        return actors.keySet().stream().mapToInt(name -> status(name.value()).fetchesLeft()).sum();
    }

    public int dropsLeft() {
        return actors.keySet().stream().mapToInt(name -> status(name.value()).dropsLeft()).sum();
    }

    /** How often something happened at any node. */
    public long count(Event event) {
        return events.stream().filter(event::equals).count();
    }

    public <M extends Message> List<M> said(String from, Class<M> kind) {
        return spoken.by(id(from), kind);
    }

    /** Frees the memory of the messages sent so far. */
    public void forgetMessages() {
        spoken.clear();
    }

    public NodeId senderOf(Message message) {
        return spoken.senderOf(message);
    }

    /** Stores something at one node alone. */
    public void store(String name, Key key, Siblings siblings, int copies) {
        update(name, new Slot.Own(key), new Merge(new SharedRecord(siblings, copies), false));
    }

    /** Applies an update at a node, and waits until it is durable. */
    public void update(String name, Slot slot, Update update) {
        List<UpdateOutcome> heard = new ArrayList<>();
        engine(name).update(slot, update, heard::add);
        for (int tries = 0; heard.isEmpty() && tries < 100; tries++) {
            pass(5);
        }
        if (!(heard.getFirst() instanceof UpdateOutcome.Durable)) {
            throw new IllegalStateException(heard.toString());
        }
    }

    public RecordLookup held(String name, Key key) {
        List<RecordLookup> heard = new ArrayList<>();
        engine(name).read(key, heard::add);
        pass(5);
        return heard.getFirst();
    }

    public boolean holds(NodeId node, Key key) {
        return held(node.value(), key) instanceof RecordLookup.Found;
    }

    /** All that may hold copies of the key by a ring, in their order. */
    public static List<NodeId> list(Ring ring, Key key) {
        return primaries(ring, key, IncomingReplica.PLACES);
    }

    /** The first n of the preference list of a ring. */
    public static List<NodeId> primaries(Ring ring, Key key, int n) {
        return ring.preferenceList(ring.partitioner().of(key), n).primaries();
    }

    /** The ring to which the change in progress leads, or the settled one. */
    public Ring next() {
        var change = membership().undertaking();
        return change == null ? membership().ring() : change.next();
    }
}
