package coterie.benchmarks.components;

import coterie.cluster.environment.PeerListener;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.PeerSettings;
import coterie.cluster.transport.PeerTransport;
import coterie.cluster.transport.ShardLoop;
import coterie.node.PeerProtocols;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.memory.Quota;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.telemetry.Logging;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures a request and its 1 KiB reply between two nodes in this process. It covers only the real
 * peer transport: codec, framing and loopback sockets.
 */
@State(Scope.Benchmark)
public class FrameRoundTripBenchmark extends IoBenchmark {
    static {
        // Suppress the log messages about closed connections at the end of the benchmark.
        Logging.setLevel("warn");
    }

    private static final NodeId SENDER = new NodeId("n1");
    private static final NodeId RESPONDER = new NodeId("n2");
    private static final int VALUE_BYTES = 1024;
    private static final long TIMEOUT_SECONDS = 10;

    /**
     * The number of concurrent requests in a batch. Each batch waits for all replies to the
     * previous one.
     */
    @Param({"1", "64"})
    public int together;

    private final Key key = Key.of("benchmark", "key".getBytes(StandardCharsets.US_ASCII));
    private final Siblings value =
            Siblings.NONE.write(
                    CausalContext.EMPTY,
                    new Sibling(
                            new Dot(new Actor(1, 1), 1),
                            1_795_000_000_000L,
                            new Content("application/octet-stream", new byte[VALUE_BYTES])));
    private final Semaphore replies = new Semaphore(0);
    private final CountDownLatch connected = new CountDownLatch(2);
    private final SortedMap<NodeId, HostPort> addresses = new TreeMap<>();
    private final List<PeerTransport> transports = new ArrayList<>();
    private @Nullable Vertx vertx;
    private @Nullable ShardLoop senderLoop;

    /** Called by JMH. */
    public FrameRoundTripBenchmark() {}

    /** Starts both transports and waits until they are connected. */
    @Setup
    public void connect() throws IOException, InterruptedException {
        Vertx eventLoops = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));
        vertx = eventLoops;
        addresses.put(SENDER, freeAddress());
        addresses.put(RESPONDER, freeAddress());
        PeerTransport sender = createTransport(eventLoops, SENDER);
        PeerTransport responder = createTransport(eventLoops, RESPONDER);
        senderLoop = sender.shards().getFirst();
        await(
                sender.start(
                        new SenderListener(),
                        () -> Epoch.FIRST,
                        new Quota("message bytes", Long.MAX_VALUE)));
        ShardLoop responderLoop = responder.shards().getFirst();
        await(
                responder.start(
                        new ResponderListener(responderLoop),
                        () -> Epoch.FIRST,
                        new Quota("message bytes", Long.MAX_VALUE)));
        if (!connected.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("the two transports did not connect in time");
        }
    }

    private PeerTransport createTransport(Vertx eventLoops, NodeId self) {
        HostPort address = addresses.getOrDefault(self, new HostPort("127.0.0.1", 0));
        PeerSettings settings =
                new PeerSettings(
                        new ClusterId("00000000c07e21e0"),
                        self,
                        address,
                        address,
                        address,
                        addresses,
                        PeerSettings.Limits.forMaxValueBytes(1 << 20));
        PeerTransport transport =
                PeerTransport.create(
                        eventLoops,
                        settings,
                        PeerProtocols.CODEC,
                        1,
                        error ->
                                System.getLogger("benchmark")
                                        .log(
                                                System.Logger.Level.ERROR,
                                                "the transport failed",
                                                error));
        transports.add(transport);
        return transport;
    }

    private static HostPort freeAddress() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return new HostPort("127.0.0.1", socket.getLocalPort());
        }
    }

    private static void await(Future<?> future) throws InterruptedException {
        CountDownLatch completed = new CountDownLatch(1);
        future.onComplete(_ -> completed.countDown());
        if (!completed.await(TIMEOUT_SECONDS, TimeUnit.SECONDS) || future.failed()) {
            throw new IllegalStateException(
                    "start-up or shutdown failed or timed out", future.cause());
        }
    }

    @TearDown
    public void close() throws InterruptedException {
        for (PeerTransport transport : transports) {
            await(transport.close());
        }
        if (vertx != null) {
            await(vertx.close());
        }
    }

    /** Sends a batch of requests and waits for all replies. */
    @Benchmark
    public void roundTrips() throws InterruptedException {
        ShardLoop loop = senderLoop;
        if (loop == null) {
            throw new IllegalStateException("not connected");
        }
        loop.mailbox()
                .post(() -> {
                    for (int i = 0; i < together; i++) {
                        loop.environment()
                                .send(
                                        RESPONDER,
                                        new ReplicaRead(
                                                (long) i << 8, Epoch.FIRST, key, 3, 1, false));
                    }
                });
        replies.acquire(together);
    }

    private class SenderListener implements PeerListener {
        @Override
        public void onMessage(NodeId from, Message message) {
            replies.release();
        }

        @Override
        public void onConnected(NodeId peer) {
            connected.countDown();
        }

        @Override
        public void onDisconnected(NodeId peer) {}

        @Override
        public void onRejectedAsFormerMember(NodeId peer, String detail) {}
    }

    private final class ResponderListener extends SenderListener {
        private final ShardLoop loop;

        ResponderListener(ShardLoop loop) {
            this.loop = loop;
        }

        @Override
        public void onMessage(NodeId from, Message message) {
            PeerReply reply =
                    new ReadReply(message.id(), Epoch.FIRST, new ReplicatedRecord(value, 3), true);
            loop.mailbox().post(() -> loop.environment().send(from, reply));
        }
    }
}
