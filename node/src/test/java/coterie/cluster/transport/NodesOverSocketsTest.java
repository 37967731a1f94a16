package coterie.cluster.transport;

import static coterie.cluster.transport.TransportFixture.N1;
import static coterie.cluster.transport.TransportFixture.N2;
import static coterie.cluster.transport.TransportFixture.N3;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.testkit.TestMetadata;
import coterie.cluster.transport.status.PeerStatus;
import coterie.node.Node;
import coterie.node.PeerProtocols;
import coterie.node.testkit.TestNodes;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.await.Await;
import coterie.storage.StorageEngine;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests three real nodes with two shards each over real sockets. Only their storage is simulated.
 */
class NodesOverSocketsTest {

    private static final Ring RING =
            Ring.initial(List.of(Member.of(N1), Member.of(N2), Member.of(N3)), 64);
    private static final int SHARDS = 2;
    private static final long TIMEOUT_NANOS = Await.LIMIT.toNanos();
    private static final int KEYS = 200;

    private final TransportFixture fixture = new TransportFixture();
    private int runs;

    @AfterEach
    void close() {
        fixture.close();
        assertThat(fixture.fatalErrors).isEmpty();
    }

    private record StartedNode(Node node, PeerTransport transport) {}

    private StartedNode start(NodeId self) throws Exception {
        PeerTransport transport =
                fixture.create(fixture.settings(self), PeerProtocols.CODEC, SHARDS);
        List<ShardDependencies> parts = new ArrayList<>();
        for (ShardLoop shard : transport.shards()) {
            BlockingQueue<StorageEngine> engines = new LinkedBlockingQueue<>();
            shard.mailbox().post(() -> engines.add(engine(shard)));
            parts.add(
                    new ShardDependencies(
                            shard.mailbox(),
                            shard.environment(),
                            Await.next(engines),
                            event -> {}));
        }
        Environment environment = parts.getFirst().environment();
        ClusterMetadata metadata = TestMetadata.of(RING);
        MetadataLog log = TestNodes.log(self, metadata, environment);
        var run = TestNodes.firstRun(++runs, environment);
        Node node = new Node(self, metadata, NodeSettings.DEFAULT, parts, log, run);
        fixture.start(transport, node.peerListener());
        node.start();
        return new StartedNode(node, transport);
    }

    /** Starts all three nodes, and waits until they are connected to each other. */
    private List<StartedNode> startAll() throws Exception {
        List<StartedNode> nodes = List.of(start(N1), start(N2), start(N3));
        for (StartedNode node : nodes) {
            awaitConnected(node, 2);
            Await.until("the new node is verified", node.node()::isVerified);
        }
        return nodes;
    }

    private static void awaitConnected(StartedNode node, int peers) throws Exception {
        // Being connected is not enough: until a peer has replied to a ping, requests use fallbacks
        // instead of it.
        Await.until(
                "the peers are connected",
                () ->
                        node.transport().peers().stream()
                                        .filter(PeerStatus::connected)
                                        .filter(peer -> node.node().isReachable(peer.id()))
                                        .count()
                                == peers);
    }

    private static StorageEngine engine(ShardLoop shard) {
        return new SimulatedShard(
                        new SimulatedDisk(),
                        RING.partitioner(),
                        StorageSettings.defaults(1),
                        new SimulatedShard.ShardEnvironment(
                                shard.mailbox(),
                                shard.environment()::schedule,
                                shard.environment()::nanos,
                                () -> 0,
                                () -> 100_000,
                                shard.environment().random()))
                .engine();
    }

    private static Key key(int number) {
        return Key.of("cities", ("k" + number).getBytes(UTF_8));
    }

    private static WriteOutcome put(StartedNode coordinator, int number, Integer n, ReplicaCount w)
            throws Exception {
        BlockingQueue<WriteOutcome> outcomes = new LinkedBlockingQueue<>();
        Content content = new Content("text/plain", ("v" + number).getBytes(UTF_8));
        coordinator
                .node()
                .ordinaryKeys()
                .put(
                        new PutRequest(key(number), content, null, n, w, null, TIMEOUT_NANOS),
                        outcomes::add);
        return Await.next(outcomes);
    }

    private static void assertFound(StartedNode coordinator, int number, Integer n, ReplicaCount r)
            throws Exception {
        BlockingQueue<ReadOutcome> outcomes = new LinkedBlockingQueue<>();
        coordinator
                .node()
                .ordinaryKeys()
                .get(new GetRequest(key(number), null, n, r, null, TIMEOUT_NANOS), outcomes::add);
        assertThat(Await.next(outcomes))
                .isInstanceOfSatisfying(
                        ReadOutcome.Read.class,
                        read ->
                                assertThat(read.siblings().values())
                                        .singleElement()
                                        .extracting(sibling -> sibling.value())
                                        .isEqualTo(
                                                new Content(
                                                        "text/plain",
                                                        ("v" + number).getBytes(UTF_8))));
    }

    @Test
    void valuesWrittenOnAnyNodeCanBeReadAndListed() throws Exception {
        List<StartedNode> nodes = startAll();
        for (int i = 0; i < KEYS; i++) {
            assertThat(put(nodes.get(i % 3), i, 3, ReplicaCount.Symbolic.ALL))
                    .isInstanceOf(WriteOutcome.Written.class);
        }
        for (int i = 0; i < KEYS; i++) {
            assertFound(nodes.get((i + 1) % 3), i, 3, ReplicaCount.Symbolic.ONE);
            assertFound(nodes.get((i + 2) % 3), i, 3, ReplicaCount.Symbolic.ALL);
        }
        BlockingQueue<ListOutcome> listed = new LinkedBlockingQueue<>();
        nodes.getFirst()
                .node()
                .ordinaryKeys()
                .list(
                        new ListRequest("cities", new byte[0], null, 1_000, TIMEOUT_NANOS),
                        listed::add);
        assertThat(Await.next(listed))
                .isInstanceOfSatisfying(
                        ListOutcome.Listed.class, page -> assertThat(page.keys()).hasSize(KEYS));
    }

    @Test
    void writesAreForwardedToTheKeysReplica() throws Exception {
        List<StartedNode> nodes = startAll();
        for (int i = 0; i < KEYS; i++) {
            assertThat(put(nodes.get(i % 3), i, 1, ReplicaCount.Symbolic.ONE))
                    .isInstanceOf(WriteOutcome.Written.class);
            assertFound(nodes.get((i + 1) % 3), i, 1, ReplicaCount.Symbolic.ONE);
        }
    }

    @Test
    void clusterStaysAvailableWhileOneNodeCrashesAndRestarts() throws Exception {
        List<StartedNode> nodes = startAll();
        StartedNode n1 = nodes.get(0);
        StartedNode n2 = nodes.get(1);
        assertThat(put(n1, 0, 3, ReplicaCount.Symbolic.ALL))
                .isInstanceOf(WriteOutcome.Written.class);

        TransportFixture.await(nodes.get(2).transport().abort());
        awaitConnected(n1, 1);
        awaitConnected(n2, 1);
        for (int i = 1; i < 20; i++) {
            assertThat(put(i % 2 == 0 ? n1 : n2, i, 3, ReplicaCount.Symbolic.QUORUM))
                    .isInstanceOf(WriteOutcome.Written.class);
            assertFound(i % 2 == 0 ? n2 : n1, i, 3, ReplicaCount.Symbolic.QUORUM);
        }

        StartedNode restarted = start(N3);
        for (StartedNode node : List.of(n1, n2, restarted)) {
            awaitConnected(node, 2);
        }
        Await.until("n3 is verified", restarted.node()::isVerified);
        for (int i = 0; i < 20; i++) {
            assertFound(restarted, i, 3, ReplicaCount.Symbolic.ALL);
        }
    }
}
