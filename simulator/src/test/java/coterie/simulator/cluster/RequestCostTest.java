package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PositionReport;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.Node;
import coterie.node.PeerProtocols;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.golden.Golden;
import coterie.simulator.cluster.SteadyLoad.Request;
import coterie.simulator.cluster.SteadyLoad.Sample;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.Content;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Counts the messages, bytes and syncs of each type of request in a healthy cluster, with N = 3 and
 * R = W = 2. A call is a request to another node, and its reply. Gossip, leases and sweeps do not
 * count, and position reports count separately.
 */
class RequestCostTest implements Interceptor {

    private static final int N = 3;
    private static final int R = 2;

    /** Enough for a request and its late replies. */
    private static final long SETTLE_MILLIS = 50;

    /** The allowance for everything but values: headers, keys, contexts and dots. */
    private static final int OVERHEAD_BYTES = 2_000;

    private final List<String> calls = new ArrayList<>();
    private int replies;
    private int positionReports;
    private long bytes;
    private int keyCount;
    private SimulatedCluster cluster;
    private SteadyLoad load;

    @Override
    public boolean isCheckedByTest(Key key) {
        return true;
    }

    @Override
    public Message alterOutgoing(NodeId from, NodeId to, Message message) {
        if (from.equals(to)
                || message instanceof RegisterRequest.Compare
                || message instanceof RegisterReply.StaleKeys) {
            return message;
        }
        if (message instanceof PeerRequest) {
            calls.add(message.getClass().getSimpleName());
        } else if (message instanceof PeerReply) {
            replies++;
        } else {
            positionReports += message instanceof PositionReport ? 1 : 0;
            return message;
        }
        bytes += PeerProtocols.CODEC.toBytes(message).length;
        return message;
    }

    private void start(int nodes) {
        start(nodes, LatencyModel.STEADY);
    }

    private void start(int nodes, LatencyModel latency) {
        SplittableRandom random = new SplittableRandom(1);
        cluster =
                SickNodeCheck.startCluster(
                        SickNodeCheck.scenario(1, nodes, latency, PlantedFault.NONE), random, this);
        load = new SteadyLoad(cluster, random, cluster::processes);
        load.initializeStrongKeys();
        // The first sweep of each partition syncs too.
        cluster.scheduler().time().advanceMillis(10_000);
    }

    /**
     * Returns a request for a new key, through the node at this place. Its primaries come first.
     */
    private Request prepare(SteadyLoad.Type type, Quorum.Kind kind, int place) {
        Key key = Key.of(SteadyLoad.BUCKET, ("k" + keyCount++).getBytes(UTF_8));
        NodeId through =
                Stream.concat(
                                cluster.primaries(key, N).stream(),
                                cluster.processes().stream().map(process -> process.node().self()))
                        .distinct()
                        .toList()
                        .get(place);
        Request request = new Request(type, kind, key, through, 0);
        load.prepare(request);
        cluster.scheduler().time().advanceMillis(SETTLE_MILLIS);
        return request;
    }

    /** Sends the requests at once, records their calls, and returns the number of their syncs. */
    private long measure(List<Request> requests) {
        calls.clear();
        replies = 0;
        positionReports = 0;
        bytes = 0;
        long syncsBefore = syncs();
        List<Sample> samples = new ArrayList<>();
        for (Request request : requests) {
            load.send(request, outcome -> samples.add(new Sample(request, 0, outcome)));
        }
        cluster.scheduler().time().advanceMillis(SETTLE_MILLIS);
        assertThat(samples).hasSameSizeAs(requests).allMatch(Sample::hasSucceeded);
        return syncs() - syncsBefore;
    }

    private long syncs() {
        return cluster.processes().stream()
                .flatMap(process -> process.shards().stream())
                .mapToLong(shard -> shard.engine().statistics().commits())
                .sum();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 8, 24})
    void noRequestCostsMoreThanItsProtocolNeeds(int nodes) {
        start(nodes);
        List<String> excesses = new ArrayList<>();
        for (SteadyLoad.Type type : SteadyLoad.Type.values()) {
            for (Quorum.Kind kind : type.kinds()) {
                for (int place = 0; place < Math.min(nodes, N + 1); place++) {
                    Request request = prepare(type, kind, place);
                    long syncs = measure(List.of(request));
                    if (calls.size() > neededCalls(request, place)
                            || replies > calls.size()
                            || syncs > (long) N * writeRounds(type)) {
                        excesses.add(
                                "%s: %s, %s replies, %s syncs"
                                        .formatted(request, calls, replies, syncs));
                    }
                }
            }
        }
        assertThat(excesses).isEmpty();
    }

    @Test
    @Tag("ci")
    void theCostsAreThoseThatTheManualPublishes() throws IOException {
        List<SteadyLoad.Type> types =
                List.of(
                        SteadyLoad.Type.GET,
                        SteadyLoad.Type.PUT,
                        SteadyLoad.Type.INCREMENT,
                        SteadyLoad.Type.OVERWRITE,
                        SteadyLoad.Type.STRONG_GET,
                        SteadyLoad.Type.STRONG_DELETE,
                        SteadyLoad.Type.STRONG_PUT);
        Map<SteadyLoad.Type, String> rows = new LinkedHashMap<>();
        for (int nodes : List.of(3, 8, 24)) {
            start(nodes);
            types.forEach(type -> rows.merge(type, meanCost(type, nodes), String::concat));
        }
        Golden.check(getClass(), "request-costs.txt", String.join("\n", rows.values()) + "\n");
    }

    /**
     * Returns table cells: messages, their minimum and syncs, for one request through each node.
     */
    private String meanCost(SteadyLoad.Type type, int nodes) {
        double messages = 0;
        double minimum = 0;
        double syncs = 0;
        for (int place = 0; place < nodes; place++) {
            Request request = prepare(type, type.kinds().getFirst(), place);
            syncs += measure(List.of(request));
            messages += calls.size() + replies;
            calls.clear(); // The minimum has no probe.
            minimum += 2 * neededCalls(request, place);
        }
        return String.format(
                Locale.ROOT,
                " %.1f (%.1f) | %.0f |",
                messages / nodes,
                minimum / nodes,
                syncs / nodes);
    }

    /** How often all replicas must sync. A new strong key needs both phases of Paxos. */
    private static int writeRounds(SteadyLoad.Type type) {
        if (type == SteadyLoad.Type.STRONG_PUT || type == SteadyLoad.Type.STRONG_PUT_WITH_ID) {
            return 2;
        }
        return type.isOrdinaryWrite() || type.isStrongWrite() ? 1 : 0;
    }

    private int neededCalls(Request request, int place) {
        boolean isForwarded = place >= (request.type().isStrongWrite() ? 1 : N);
        int probes = calls.contains("Probe") ? 1 : 0;
        int write = (N - 1) * writeRounds(request.type()) + (isForwarded ? 1 + probes : 0);
        int read = place < N ? R - 1 : R;
        boolean isSession = request.kind() == Quorum.Kind.SESSION;
        return switch (request.type()) {
            case GET, OVERLAPPING_GET, RANGE, STRONG_GET, STRONG_RANGE -> read;
            case RESTORE, STRONG_PUT, STRONG_PUT_WITH_ID, STRONG_DELETE -> write;
            case PUT, PUT_TO_ONE -> write + (isSession ? read : 0);
            case DELETE, OVERWRITE, TOUCH -> read + write;
            // The coordinator reads a map, and it is a replica.
            case MAP_ADD, INCREMENT -> write + (isSession ? R - 1 : 0);
            case MAP_REMOVE -> write + R - 1;
            case LIST, STRONG_LIST ->
                    shardCount() - cluster.machine(request.through()).shardCount();
        };
    }

    private int shardCount() {
        return cluster.machines().stream().mapToInt(Machine::shardCount).sum();
    }

    /** The more shards a node has, the more writes have a commit of their own, like this one. */
    @Test
    void onlyTheCoordinatorNeedsAMessageToReportItsCommit() {
        start(N);
        for (int place = 0; place < N; place++) {
            assertThat(measure(List.of(prepare(SteadyLoad.Type.PUT, Quorum.Kind.SLOPPY, place))))
                    .isEqualTo(N);
            assertThat(positionReports).isLessThanOrEqualTo(1);
        }
    }

    @Test
    void concurrentForwardedWritesShareOneProbe() {
        start(8);

        var _ =
                measure(
                        Collections.nCopies(
                                10, prepare(SteadyLoad.Type.PUT, Quorum.Kind.SLOPPY, N)));

        assertThat(calls).filteredOn("ForwardWrite"::equals).hasSize(10);
        assertThat(calls).filteredOn("Probe"::equals).hasSizeLessThanOrEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 100_000})
    void aValueIsSentOnlyToTheReplicasThatLackIt(int size) {
        start(N);
        byte[] incompressible = new byte[size];
        new SplittableRandom(1).nextBytes(incompressible);
        KeyWrite store = new KeyWrite.Store(new Content("a/b", incompressible));

        for (SteadyLoad.Type next :
                List.of(
                        SteadyLoad.Type.GET,
                        SteadyLoad.Type.PUT,
                        SteadyLoad.Type.OVERWRITE,
                        SteadyLoad.Type.DELETE)) {
            Request request = prepare(SteadyLoad.Type.PUT, Quorum.Kind.SLOPPY, 0);
            long copies = (N - 1L) * size;
            assertThat(bytesPerWrite(request.key(), 1, 1, _ -> store))
                    .isBetween(copies, copies + OVERHEAD_BYTES);

            var _ = measure(List.of(request.withType(next)));
            assertThat(bytes).as("the following %s", next).isLessThan(OVERHEAD_BYTES);
        }
    }

    /** With several callers, the replicas are hardly ever equal. */
    @ParameterizedTest
    @CsvSource({"3, 1, false", "3, 6, true", "500, 6, false", "500, 1, true", "500, 6, true"})
    void theBytesOfAnIncrementDoNotGrowWithTheMap(int elements, int callers, boolean expires) {
        start(N, LatencyModel.VARIED);
        Key key = Key.of(SteadyLoad.BUCKET, "map".getBytes(UTF_8));
        List<MapEntry> set =
                IntStream.range(0, elements)
                        .mapToObj(i -> MapEntry.element("s", "element-" + i))
                        .toList();
        List<MapEntry> increment = List.of(MapEntry.counter("n", "", 1));
        assertThat(bytesPerWrite(key, 1, 1, node -> update(node, set, expires)))
                .isGreaterThan(20L * elements);

        assertThat(bytesPerWrite(key, callers, 10, node -> update(node, increment, expires)))
                .isLessThan(OVERHEAD_BYTES);
    }

    private static KeyWrite update(Node node, List<MapEntry> added, boolean expires) {
        MapUpdate update = new MapUpdate(added, List.of(), List.of(), 1 << 20);
        return new KeyWrite.UpdateMap(
                expires ? update.expiringAt(node.clusterMillis() + 3_600_000) : update);
    }

    /** Each caller sends one write after another, through a node of its own if there are enough. */
    private long bytesPerWrite(
            Key key, int callers, int writesEach, Function<Node, KeyWrite> action) {
        bytes = 0;
        List<WriteOutcome> outcomes = new ArrayList<>();
        for (int caller = 0; caller < callers; caller++) {
            write(cluster.processes().get(caller % N).node(), key, action, writesEach, outcomes);
        }
        cluster.scheduler().time().advanceNanos(SteadyLoad.TIMEOUT_NANOS);
        assertThat(outcomes)
                .hasSize(callers * writesEach)
                .hasOnlyElementsOfType(WriteOutcome.Written.class);
        return bytes / outcomes.size();
    }

    private static void write(
            Node node,
            Key key,
            Function<Node, KeyWrite> action,
            int count,
            List<WriteOutcome> outcomes) {
        PutRequest put =
                new PutRequest(
                        key,
                        action.apply(node),
                        null,
                        null,
                        null,
                        null,
                        null,
                        SteadyLoad.TIMEOUT_NANOS,
                        null);
        node.ordinaryKeys()
                .put(
                        put,
                        outcome -> {
                            outcomes.add(outcome);
                            if (count > 1) {
                                write(node, key, action, count - 1, outcomes);
                            }
                        });
    }
}
