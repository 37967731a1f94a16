package coterie.simulator.cluster;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.Network;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.simulator.check.NamedValues;
import coterie.simulator.check.TraceHash;
import coterie.simulator.check.TracedScheduler;
import coterie.simulator.check.Violation;
import coterie.simulator.run.RequestedQuorum;
import coterie.simulator.run.ResponseChecker;
import coterie.storage.row.RecordLookup;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster that a test drives step by step, and that records each message and action of its nodes
 * as a line of text.
 *
 * <p>A message always takes 1 ms and a sync 5 ms, so that the transcript changes only when the
 * protocol does. Gossip is omitted. A single client uses one key, and sends its latest context with
 * every write. The simulator's rules are checked here too.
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

    /**
     * Starts the nodes n1, n2 and so on, and waits until they are connected. Recording is off at
     * first.
     */
    ClusterTranscript(int nodes) {
        this(nodes, true);
    }

    /**
     * @param hints whether hinted handoff is enabled
     */
    ClusterTranscript(int nodes, boolean hints) {
        this(Scenario.forTranscript(nodes, hints));
    }

    ClusterTranscript(Scenario scenario) {
        this.cluster =
                new SimulatedCluster(
                        scenario, scheduler, new SplittableRandom(scenario.seed()), recorder);
        this.checker = new ResponseChecker(cluster);
        this.key = keyOf(scenario);
        cluster.machines().forEach(Machine::start);
        settle();
    }

    /**
     * Finds the first key whose primaries are n1, n2 and n3 in this order, which makes transcripts
     * easier to read.
     */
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

    /** Times in the transcript are relative to this call. */
    void startRecording() {
        recorder.start(null);
    }

    /** Like {@link #startRecording}, but omits messages about partitions other than the key's. */
    void startRecordingKeyPartition() {
        recorder.start(cluster.scenario().ring().partitioner().of(key));
    }

    void commit(Command command) {
        cluster.instantLog().commit(command);
    }

    void advanceMillis(long millis) {
        scheduler.time().advanceMillis(millis);
    }

    /** Advances time until all work has finished and connections are re-established. */
    void settle() {
        advanceMillis(5_000);
    }

    /** Writes a value through the node, with a strict quorum and the client's context. */
    void write(String node, String value, int n, int w) {
        put(node, NamedValues.create(value, 0), n, w, Quorum.Kind.STRICT);
    }

    /** Like {@link #write}, but with a sloppy quorum. */
    void sloppyWrite(String node, String value, int n, int w) {
        put(node, NamedValues.create(value, 0), n, w, Quorum.Kind.SLOPPY);
    }

    /** Deletes the key through the node, with the client's context. */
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

    /** Reads the key through the node, with a strict quorum. */
    void read(String node, int n, int r) {
        get(node, n, r, Quorum.Kind.STRICT);
    }

    /** Like {@link #read}, but with a sloppy quorum. */
    void sloppyRead(String node, int n, int r) {
        get(node, n, r, Quorum.Kind.SLOPPY);
    }

    /** Reads the key, and requires the response to cover the given context. */
    void readWithMinContext(@Nullable CausalContext minContext, String node, int n, int r) {
        get(node, n, r, Quorum.Kind.SLOPPY, minContext);
    }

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

    /** The number of reads and writes that have succeeded. */
    int successCount() {
        return successCount;
    }

    void clearContext() {
        context = null;
    }

    /** Kills the node's process. Unsynced writes are lost. */
    void crash(String node) {
        recorder.addLine(node, "crashes");
        machine(node).crash();
    }

    void start(String node) {
        recorder.addLine(node, "starts");
        machine(node).start();
    }

    void stall(String node, long millis) {
        recorder.addLine(node, "stalls for " + millis + " ms");
        process(node).stall(0, millis * Scenario.MILLIS);
    }

    /** Crashes the node and erases its disks. */
    void wipe(String node) {
        crash(node);
        recorder.addLine(node, "loses its disks");
        machine(node).wipe(IntStream.range(0, machine(node).shardCount()).boxed().toList());
    }

    void corruptRecord(String node) {
        recorder.addLine(node, "record of " + key + " is corrupted");
        machine(node).corruptRecord(key);
    }

    /** Starts a round of anti-entropy repair between the node and all its peers. */
    void startRepairRound(String node) {
        recorder.addLine(node, "starts a round of anti-entropy repair");
        process(node).node().repair().startRound(_ -> {});
    }

    /** Injects a message into a node, as if the peer had sent it. */
    void injectMessage(String node, String from, Message message) {
        process(node).deliver(new NodeId(from), message);
    }

    /** Whether the node has completed the repairs that follow a loss of data. */
    boolean isVerified(String node) {
        return process(node).node().isVerified();
    }

    /** Switches the client to another key, and clears its context. */
    void selectKey(int number) {
        key = cluster.scenario().keys().get(number);
        context = null;
    }

    PartitionId partition() {
        return cluster.scenario().ring().partitioner().of(key);
    }

    /** The key that the client currently uses. */
    Key key() {
        return key;
    }

    /** Reads the record of the client's key from the node's disk. */
    RecordLookup durableRecord(String node) {
        return machine(node).durableRecord(key);
    }

    /** How often the event has occurred since the cluster started. */
    int eventCount(Event event) {
        return cluster.eventCounts().getOrDefault(event, 0);
    }

    void isolate(String node) {
        recorder.addLine(node, "is isolated");
        for (NodeId other : cluster.scenario().nodes()) {
            cluster.network().block(new NodeId(node), other);
            cluster.network().block(other, new NodeId(node));
        }
    }

    void healNetwork() {
        recorder.addLine("network", "is healed");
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
            throw new IllegalStateException(node + " is not running");
        }
        return process;
    }

    List<Violation> violations() {
        return cluster.violations().toList();
    }

    /**
     * Returns the title, the recorded lines, and the final contents of the disks.
     *
     * @param title a sentence or two, printed as comment lines
     */
    String render(String title) {
        PreferenceList list = preferenceList(cluster.scenario().ring(), key);
        StringBuilder text = new StringBuilder();
        title.lines().forEach(line -> text.append("# ").append(line).append('\n'));
        text.append("# Preference list of ").append(key).append(": ").append(list).append('\n');
        recorder.lines().forEach(line -> text.append(line).append('\n'));
        text.append("# Final state on disk:\n");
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
