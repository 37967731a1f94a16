package coterie.features.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.register.Condition;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Static methods that set up a {@link ScriptedCluster} for strong keys, and read, write and list
 * the keys of one bucket.
 */
public final class StrongScriptedCluster {

    static final List<String> NODES = List.of("n1", "n2", "n3", "n4");
    static final long TIMEOUT_NANOS = 5_000_000_000L;

    private StrongScriptedCluster() {}

    public static Key key(String name) {
        return Key.of("b", name.getBytes(UTF_8));
    }

    /** Records the node's disk id in the cluster metadata, now and whenever it changes. */
    static void registerDisk(ScriptedCluster cluster, String node) {
        registerDisk(cluster, node, Runnable::run);
    }

    /**
     * @param epochRequests receives a task that begins each epoch that the node requests
     */
    static void registerDisk(
            ScriptedCluster cluster, String node, Consumer<Runnable> epochRequests) {
        cluster.registerDisk(node, epochRequests);
    }

    /** Starts a cluster whose disks are all registered. */
    static ScriptedCluster bootstrap(int nodes) {
        return bootstrap(nodes, ClusterVersion.LATEST);
    }

    static ScriptedCluster bootstrap(int nodes, ClusterVersion version) {
        ScriptedCluster cluster = new ScriptedCluster(nodes, 4, version);
        NODES.subList(0, nodes).forEach(node -> registerDisk(cluster, node));
        cluster.awaitStart();
        return cluster;
    }

    /** Advances time until the list has its single outcome, and returns that outcome. */
    static <T> T awaitOutcome(ScriptedCluster cluster, List<T> outcomes) {
        for (int tries = 0; outcomes.isEmpty() && tries < 600; tries++) {
            cluster.advanceMillis(10);
        }
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    /**
     * Writes a key through the node, and asserts success.
     *
     * @param value null to delete the key
     */
    static void putOrDelete(
            ScriptedCluster cluster, String node, String key, @Nullable String value) {
        assertThat(sendAndWait(cluster, node, key, unconditionalWrite(value, null)))
                .isInstanceOf(StrongOutcome.Changed.class);
    }

    /** A null value makes the write a delete. */
    static Change unconditionalWrite(@Nullable String value, @Nullable String requestId) {
        Value content =
                value == null
                        ? Tombstone.TOMBSTONE
                        : new Content("text/plain", value.getBytes(UTF_8));
        return new Change(Condition.Always.ALWAYS, content, requestId);
    }

    /** Sends a request, and returns the list that will receive its outcome. */
    static List<StrongOutcome> send(
            ScriptedCluster cluster, String node, String key, StrongRequest.Action action) {
        List<StrongOutcome> outcomes = new ArrayList<>();
        cluster.node(node)
                .strongKeys()
                .execute(new StrongRequest(key(key), action, null, TIMEOUT_NANOS), outcomes::add);
        return outcomes;
    }

    static StrongOutcome sendAndWait(
            ScriptedCluster cluster, String node, String key, StrongRequest.Action action) {
        return awaitOutcome(cluster, send(cluster, node, key, action));
    }

    /** The key's value, or the name of the outcome. */
    static String read(ScriptedCluster cluster, String node, String key) {
        StrongOutcome outcome = sendAndWait(cluster, node, key, StrongRequest.Read.READ);
        return outcome instanceof StrongOutcome.Found found
                ? new String(found.content().bytes(), UTF_8)
                : outcome.getClass().getSimpleName();
    }

    /** The key's primaries, its usual proposer first. */
    static List<String> primaries(ScriptedCluster cluster, String key) {
        return TestRings.primaries(cluster.membership().ring(), key(key), 3).stream()
                .map(NodeId::value)
                .toList();
    }

    /** Starts a node, and registers its disk. */
    static void start(ScriptedCluster cluster, String node) {
        cluster.start(node);
        registerDisk(cluster, node);
        cluster.advanceMillis(100);
    }

    /** The register rows of all keys in the node's storage. */
    static List<RegisterRowScan.Entry> registerRows(ScriptedCluster cluster, String node) {
        List<RegisterRowScan.Entry> rows = new ArrayList<>();
        for (PartitionId partition : cluster.membership().ring().partitioner().all()) {
            cluster.engine(node)
                    .scan(
                            new RegisterRowScan(partition, null, 10_000, 1L << 30),
                            page -> rows.addAll(Objects.requireNonNull(page).entries()));
            cluster.advanceMillis(10);
        }
        return rows;
    }

    /** Runs an anti-entropy round on each of the nodes. */
    static void sweep(ScriptedCluster cluster, List<String> nodes) {
        for (String node : nodes) {
            cluster.node(node).repair().startRound(_ -> {});
            cluster.advanceMillis(2_000);
        }
    }

    /** One page of the keys with a prefix. */
    static ListOutcome listPage(
            ScriptedCluster cluster,
            String node,
            String prefix,
            int limit,
            byte @Nullable [] after) {
        List<ListOutcome> outcomes = new ArrayList<>();
        cluster.node(node)
                .strongKeys()
                .listStrong(
                        new ListRequest("b", prefix.getBytes(UTF_8), after, limit, TIMEOUT_NANOS),
                        outcomes::add);
        return awaitOutcome(cluster, outcomes);
    }

    /** All keys, page by page. */
    static List<String> listAllKeys(
            ScriptedCluster cluster, String node, String prefix, int limit) {
        List<String> keys = new ArrayList<>();
        byte[] after = null;
        do {
            ListOutcome outcome = listPage(cluster, node, prefix, limit, after);
            assertThat(outcome).isInstanceOf(ListOutcome.Listed.class);
            ListOutcome.Listed page = (ListOutcome.Listed) outcome;
            page.keys().forEach(key -> keys.add(new String(key, UTF_8)));
            assertThat(page.keys()).hasSizeBetween(after == null ? 0 : 1, limit);
            after = page.next();
        } while (after != null);
        return keys;
    }
}
