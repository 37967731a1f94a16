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

    private final TracedScheduler scheduler = new TracedScheduler(new TraceHash((_, _, _) -> {}));
    private final TranscriptRecorder recorder = new TranscriptRecorder(scheduler);
    private final TranscriptFormatter formatter = recorder.formatter();
    private final SimulatedCluster cluster;
    private final ResponseChecker checker;
    private Key key;
    private @Nullable CausalContext context;
    private int successCount;

    /** A cluster of nodes n1, n2 and so on, all up and connected. Nothing is written down yet. */
    ClusterTranscript(int nodes) {
        this(nodes, true);
    }

    /** The same, whose nodes may or may not keep hints for each other. */
    ClusterTranscript(int nodes, boolean hints) {
        this(Scenario.forTranscript(nodes, hints));
    }

    /** A cluster of a staged scenario. */
    ClusterTranscript(Scenario scenario) {
        this.cluster =
                new SimulatedCluster(
                        scenario, scheduler, new SplittableRandom(scenario.seed()), recorder);
        this.checker = new ResponseChecker(cluster);
        this.key = keyOf(scenario);
        cluster.machines().forEach(Machine::start);
        settle();
    }

    /** The first key that n1, n2 and n3 hold, in this order: the story is easier to follow. */
    private static Key keyOf(Scenario scenario) {
        List<NodeId> firstNodes = scenario.nodes().stream().limit(REPLICAS).toList();
        return scenario.keys().stream()
                .filter(key -> preferenceList(scenario.ring(), key).primaries().equals(firstNodes))
                .findFirst()
                .orElseThrow();
    }

    private static PreferenceList preferenceList(Ring ring, Key key) {
        int replicas = Math.min(REPLICAS, ring.members().size());
        return ring.preferenceList(ring.partitioner().of(key), replicas);
    }

    /** Begins to write down, at a time that counts as 0. */
    void startRecording() {
        recorder.start(null);
    }

    /** The same, and leaves out what nodes say of other partitions than the key's. */
    void startRecordingKeyPartition() {
        recorder.start(cluster.scenario().ring().partitioner().of(key));
    }

    /** Lets time pass. */
    void advanceMillis(long millis) {
        scheduler.time().advanceMillis(millis);
    }

    /** Lets time pass until nothing is in progress any more: connections, too, are back by then. */
    void settle() {
        advanceMillis(5_000);
    }

    /** The client writes a value through a node, with the context that it has. */
    void write(String node, String value, int n, int w) {
        put(node, NamedValues.create(value, 0), n, w, Quorum.Kind.STRICT);
    }

    /** The same, and fallbacks may stand in. */
    void sloppyWrite(String node, String value, int n, int w) {
        put(node, NamedValues.create(value, 0), n, w, Quorum.Kind.SLOPPY);
    }

    /** The client deletes the key through a node, with the context that it has. */
    void delete(String node, int n, int w) {
        put(node, Tombstone.TOMBSTONE, n, w, Quorum.Kind.STRICT);
    }

    private void put(String node, Value value, int n, int w, Quorum.Kind kind) {
        RequestedQuorum quorum = new RequestedQuorum(n, new ReplicaCount.Exactly(w), kind, n, w);
        recorder.addLine(
                CLIENT + " → " + node,
                "put "
                        + key
                        + " "
                        + NamedValues.nameOf(value)
                        + formatter.contextSuffix(context)
                        + ", N="
                        + n
                        + " W="
                        + w
                        + (kind == Quorum.Kind.SLOPPY ? ", sloppy" : ""));
        SimulatedProcess process = process(node);
        ResponseChecker.PendingWrite pendingWrite =
                checker.beginWrite(process, key, quorum, context, value, TIMEOUT_NANOS, CLIENT);
        process.node()
                .ordinaryKeys()
                .put(
                        new PutRequest(
                                key,
                                value,
                                context,
                                quorum.n(),
                                quorum.count(),
                                quorum.kind(),
                                TIMEOUT_NANOS),
                        pendingWrite
                                .request()
                                .withResponseChecks(outcome -> {
                                    recorder.addLine(node + " → " + CLIENT, formatter.of(outcome));
                                    recordResponse(pendingWrite.check(outcome));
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
    void readWithMinContext(@Nullable CausalContext minContext, String node, int n, int r) {
        get(node, n, r, Quorum.Kind.SLOPPY, minContext);
    }

    /** The context that the client has. */
    @Nullable CausalContext context() {
        return context;
    }

    private void get(String node, int n, int r, Quorum.Kind kind) {
        get(node, n, r, kind, null);
    }

    private void get(
            String node, int n, int r, Quorum.Kind kind, @Nullable CausalContext minContext) {
        RequestedQuorum quorum = new RequestedQuorum(n, new ReplicaCount.Exactly(r), kind, n, r);
        String sloppy = kind == Quorum.Kind.SLOPPY ? ", sloppy" : "";
        recorder.addLine(CLIENT + " → " + node, "get " + key + ", N=" + n + " R=" + r + sloppy);
        SimulatedProcess process = process(node);
        ResponseChecker.PendingRead pendingRead =
                checker.beginRead(process, key, quorum, minContext, TIMEOUT_NANOS, CLIENT);
        process.node()
                .ordinaryKeys()
                .get(
                        new GetRequest(
                                key,
                                minContext,
                                quorum.n(),
                                quorum.count(),
                                quorum.kind(),
                                TIMEOUT_NANOS),
                        pendingRead
                                .request()
                                .withResponseChecks(outcome -> {
                                    recorder.addLine(node + " → " + CLIENT, formatter.of(outcome));
                                    recordResponse(pendingRead.check(outcome));
                                }));
    }

    private void recordResponse(@Nullable CausalContext responseContext) {
        successCount += responseContext == null ? 0 : 1;
        context = responseContext == null ? context : responseContext;
    }

    /** How many reads and writes have been answered, but for those that failed. */
    int successCount() {
        return successCount;
    }

    /** The client goes on as one that has seen nothing. */
    void clearContext() {
        context = null;
    }

    /** A node's process dies, and its disks forget what they had not synced. */
    void crash(String node) {
        recorder.addLine(node, "crashes");
        machine(node).crash();
    }

    /** A node's process starts again. */
    void start(String node) {
        recorder.addLine(node, "starts");
        machine(node).start();
    }

    /** A node does nothing for so long. */
    void stall(String node, long millis) {
        recorder.addLine(node, "stalls for " + millis + " ms");
        process(node).stall(0, millis * Scenario.MILLIS);
    }

    /** A node's disks are lost, and its process with them. */
    void wipe(String node) {
        crash(node);
        recorder.addLine(node, "loses its disks");
        machine(node).wipe(IntStream.range(0, machine(node).shardCount()).boxed().toList());
    }

    /** A record rots on a node's disk. */
    void corruptRecord(String node) {
        recorder.addLine(node, "record of " + key + " rots");
        machine(node).corruptRecord(key);
    }

    /** A node compares all that it holds with all of its peers. */
    void startRepairRound(String node) {
        recorder.addLine(node, "begins a round of anti-entropy");
        process(node).node().repair().startRound(_ -> {});
    }

    /** A node hears a message that no other one has any reason to send. */
    void injectMessage(String node, String from, Message message) {
        process(node).deliver(new NodeId(from), message);
    }

    /** Whether a node has verified what it had forgotten. */
    boolean isVerified(String node) {
        return process(node).node().isVerified();
    }

    /** The client turns to another key, of which it has seen nothing. */
    void selectKey(int number) {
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
    RecordLookup durableRecord(String node) {
        return machine(node).durableRecord(key);
    }

    /** How often something happened since the beginning. */
    int eventCount(Event event) {
        return cluster.eventCounts().getOrDefault(event, 0);
    }

    /** Cuts a node off from every other one. */
    void isolate(String node) {
        recorder.addLine(node, "is cut off");
        for (NodeId other : cluster.scenario().nodes()) {
            cluster.network().block(new NodeId(node), other);
            cluster.network().block(other, new NodeId(node));
        }
    }

    /** Ends all cuts. */
    void healNetwork() {
        recorder.addLine("network", "is whole again");
        cluster.network().heal();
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
        return cluster.violations().toList();
    }

    /**
     * All that was written down, below a title and above what the disks hold in the end.
     *
     * @param title a sentence or two, as comment lines
     */
    String render(String title) {
        PreferenceList list = preferenceList(cluster.scenario().ring(), key);
        StringBuilder text = new StringBuilder();
        title.lines().forEach(line -> text.append("# ").append(line).append('\n'));
        text.append("# Preference list of ").append(key).append(": ").append(list).append('\n');
        recorder.lines().forEach(line -> text.append(line).append('\n'));
        text.append("# On disk in the end:\n");
        for (Machine machine : cluster.machines()) {
            RecordLookup lookup = machine.durableRecord(key);
            text.append(
                            TranscriptRecorder.formatLine(
                                    "", machine.id().value(), formatter.of(lookup.siblings())))
                    .append('\n');
        }
        return text.toString();
    }
}
