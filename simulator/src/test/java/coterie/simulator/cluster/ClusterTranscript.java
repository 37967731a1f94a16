package coterie.simulator.cluster;

import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.shard.Event;
import coterie.replication.testkit.Network;
import coterie.replication.transport.message.Message;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.storage.RecordLookup;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster that does what a test tells it, step by step, and writes down what its nodes say and do
 * meanwhile: a line each.
 *
 * <p>A message takes 1 ms and a sync 5 ms, always, so that the lines change only where the protocol
 * does. Gossip is left out. One client, with one key, sends its newest context with every write.
 * Every rule of the simulator is checked here as well.
 */
final class ClusterTranscript {

    private static final long TIMEOUT_NANOS = 1_000 * Scenario.MILLIS;
    private static final int REPLICAS = 3;
    private static final String CLIENT = "client";

    private final TracedScheduler schedule = new TracedScheduler(new TraceHash((_, _, _) -> {}));
    private final Scribe scribe = new Scribe(schedule);
    private final TranscriptFormatter shorthand = scribe.shorthand();
    private final SimulatedCluster cluster;
    private final ResponseChecker judge;
    private Key key;
    private @Nullable CausalContext context;
    private int served;

    /** A cluster of nodes n1, n2 and so on, all up and connected. Nothing is written down yet. */
    ClusterTranscript(int nodes) {
        this(nodes, true);
    }

    /** The same, whose nodes may or may not keep hints for each other. */
    ClusterTranscript(int nodes, boolean hints) {
        this(Scenario.staged(nodes, hints));
    }

    /** A cluster of a staged scenario. */
    ClusterTranscript(Scenario scenario) {
        this.cluster =
                new SimulatedCluster(
                        scenario, schedule, new SplittableRandom(scenario.seed()), scribe);
        this.judge = new ResponseChecker(cluster);
        this.key = keyOf(scenario);
        cluster.machines().forEach(Machine::start);
        rest();
    }

    /** The first key that n1, n2 and n3 hold, in this order: the story is easier to follow. */
    private static Key keyOf(Scenario scenario) {
        List<NodeId> wanted = scenario.nodes().stream().limit(REPLICAS).toList();
        return scenario.keys().stream()
                .filter(key -> listOf(scenario.ring(), key).primaries().equals(wanted))
                .findFirst()
                .orElseThrow();
    }

    private static PreferenceList listOf(Ring ring, Key key) {
        int replicas = Math.min(REPLICAS, ring.members().size());
        return ring.preferenceList(ring.partitioner().of(key), replicas);
    }

    /** Begins to write down, at a time that counts as 0. */
    void record() {
        scribe.begin(null);
    }

    /** The same, and leaves out what nodes say of other partitions than the key's. */
    void recordKey() {
        scribe.begin(cluster.scenario().ring().partitioner().of(key));
    }

    /** Lets time pass. */
    void pass(long millis) {
        schedule.time().pass(millis);
    }

    /** Lets time pass until nothing is in progress any more: connections, too, are back by then. */
    void rest() {
        pass(5_000);
    }

    /** The client writes a value through a node, with the context that it has. */
    void write(String node, String value, int n, int w) {
        put(node, NamedValues.named(value, 0), n, w, Quorum.Kind.STRICT);
    }

    /** The same, and fallbacks may stand in. */
    void sloppyWrite(String node, String value, int n, int w) {
        put(node, NamedValues.named(value, 0), n, w, Quorum.Kind.SLOPPY);
    }

    /** The client deletes the key through a node, with the context that it has. */
    void delete(String node, int n, int w) {
        put(node, Tombstone.TOMBSTONE, n, w, Quorum.Kind.STRICT);
    }

    private void put(String node, Value value, int n, int w, Quorum.Kind kind) {
        RequestedQuorum ask = new RequestedQuorum(n, new ReplicaCount.Exactly(w), kind, n, w);
        scribe.line(
                CLIENT + " → " + node,
                "put "
                        + key
                        + " "
                        + NamedValues.name(value)
                        + shorthand.after(context)
                        + ", N="
                        + n
                        + " W="
                        + w
                        + (kind == Quorum.Kind.SLOPPY ? ", sloppy" : ""));
        SimulatedProcess process = process(node);
        ResponseChecker.Writing writing =
                judge.writing(process, key, ask, context, value, TIMEOUT_NANOS, CLIENT);
        process.node()
                .ordinaryKeys()
                .put(
                        new PutRequest(
                                key,
                                value,
                                context,
                                ask.n(),
                                ask.count(),
                                ask.kind(),
                                TIMEOUT_NANOS),
                        writing.request()
                                .answer(outcome -> {
                                    scribe.line(node + " → " + CLIENT, shorthand.of(outcome));
                                    keep(writing.check(outcome));
                                }));
    }

    /** The client reads the key through a node. */
    void read(String node, int n, int r) {
        get(node, n, r, Quorum.Kind.STRICT);
    }

    /** The same, and fallbacks may stand in. */
    void sloppyRead(String node, int n, int r) {
        get(node, n, r, Quorum.Kind.SLOPPY);
    }

    /** The client reads the key, and wants to see all that it saw when it had this context. */
    void readAfter(@Nullable CausalContext seen, String node, int n, int r) {
        get(node, n, r, Quorum.Kind.SLOPPY, seen);
    }

    /** The context that the client has. */
    @Nullable CausalContext context() {
        return context;
    }

    private void get(String node, int n, int r, Quorum.Kind kind) {
        get(node, n, r, kind, null);
    }

    private void get(String node, int n, int r, Quorum.Kind kind, @Nullable CausalContext atLeast) {
        RequestedQuorum ask = new RequestedQuorum(n, new ReplicaCount.Exactly(r), kind, n, r);
        String sloppy = kind == Quorum.Kind.SLOPPY ? ", sloppy" : "";
        scribe.line(CLIENT + " → " + node, "get " + key + ", N=" + n + " R=" + r + sloppy);
        SimulatedProcess process = process(node);
        ResponseChecker.Reading reading =
                judge.reading(process, key, ask, atLeast, TIMEOUT_NANOS, CLIENT);
        process.node()
                .ordinaryKeys()
                .get(
                        new GetRequest(
                                key, atLeast, ask.n(), ask.count(), ask.kind(), TIMEOUT_NANOS),
                        reading.request()
                                .answer(outcome -> {
                                    scribe.line(node + " → " + CLIENT, shorthand.of(outcome));
                                    keep(reading.check(outcome));
                                }));
    }

    private void keep(@Nullable CausalContext told) {
        served += told == null ? 0 : 1;
        context = told == null ? context : told;
    }

    /** How many reads and writes have been answered, but for those that failed. */
    int served() {
        return served;
    }

    /** The client goes on as one that has seen nothing. */
    void forgetContext() {
        context = null;
    }

    /** A node's process dies, and its disks forget what they had not synced. */
    void crash(String node) {
        scribe.line(node, "crashes");
        machine(node).crash();
    }

    /** A node's process starts again. */
    void start(String node) {
        scribe.line(node, "starts");
        machine(node).start();
    }

    /** A node does nothing for so long. */
    void stall(String node, long millis) {
        scribe.line(node, "stalls for " + millis + " ms");
        process(node).stall(0, millis * Scenario.MILLIS);
    }

    /** A node's disks are lost, and its process with them. */
    void wipe(String node) {
        crash(node);
        scribe.line(node, "loses its disks");
        machine(node).wipe(IntStream.range(0, machine(node).shards()).boxed().toList());
    }

    /** A record rots on a node's disk. */
    void damage(String node) {
        scribe.line(node, "record of " + key + " rots");
        machine(node).damage(key);
    }

    /** A node compares all that it holds with all of its peers. */
    void compare(String node) {
        scribe.line(node, "begins a round of anti-entropy");
        process(node).node().repair().startRound(_ -> {});
    }

    /** A node hears a message that no other one has any reason to send. */
    void hear(String node, String from, Message message) {
        process(node).hear(new NodeId(from), message);
    }

    /** Whether a node has verified what it had forgotten. */
    boolean isVerified(String node) {
        return process(node).node().isVerified();
    }

    /** The client turns to another key, of which it has seen nothing. */
    void turnTo(int number) {
        key = cluster.scenario().keys().get(number);
        context = null;
    }

    /** Where the key lies. */
    PartitionId partition() {
        return cluster.scenario().ring().partitioner().of(key);
    }

    /** Whose story it is. */
    Key key() {
        return key;
    }

    /** What a node's disk holds under the client's key. */
    RecordLookup durably(String node) {
        return machine(node).durably(key);
    }

    /** How often something happened since the beginning. */
    int count(Event event) {
        return cluster.marks().getOrDefault(event, 0);
    }

    /** Cuts a node off from every other one. */
    void cutOff(String node) {
        scribe.line(node, "is cut off");
        for (NodeId other : cluster.scenario().nodes()) {
            cluster.network().cut(new NodeId(node), other);
            cluster.network().cut(other, new NodeId(node));
        }
    }

    /** Ends all cuts. */
    void mend() {
        scribe.line("network", "is whole again");
        cluster.network().mend();
    }

    Network network() {
        return cluster.network();
    }

    Machine machine(String node) {
        return cluster.machine(new NodeId(node));
    }

    SimulatedProcess process(String node) {
        SimulatedProcess process = machine(node).process();
        if (process == null) {
            throw new IllegalStateException(node + " does not run");
        }
        return process;
    }

    /** The rules that the cluster broke. */
    List<Violation> violations() {
        return cluster.findings().violations();
    }

    /**
     * All that was written down, below a title and above what the disks hold in the end.
     *
     * @param title a sentence or two, as comment lines
     */
    String text(String title) {
        PreferenceList list = listOf(cluster.scenario().ring(), key);
        StringBuilder text = new StringBuilder();
        title.lines().forEach(line -> text.append("# ").append(line).append('\n'));
        text.append("# Preference list of ").append(key).append(": ").append(list).append('\n');
        scribe.lines().forEach(line -> text.append(line).append('\n'));
        text.append("# On disk in the end:\n");
        for (Machine machine : cluster.machines()) {
            RecordLookup held = machine.durably(key);
            text.append(Scribe.row("", machine.id().value(), shorthand.of(held.siblings())))
                    .append('\n');
        }
        return text.toString();
    }
}
