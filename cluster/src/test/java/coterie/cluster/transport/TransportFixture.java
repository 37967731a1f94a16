package coterie.cluster.transport;

import coterie.cluster.environment.PeerListener;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.MessageFields;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.HostPort;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.memory.Quota;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Provides ids and free ports for three nodes, creates their transports, and closes them after the
 * test.
 */
final class TransportFixture implements AutoCloseable {

    static final ClusterId CLUSTER = new ClusterId("00000000c07e21e0");
    static final MessageCodec CODEC =
            new MessageCodec(MessageTable.of(MessageTable.row(0xEE, Data.class, Data::decode)));

    static final NodeId N1 = new NodeId("n1");
    static final NodeId N2 = new NodeId("n2");
    static final NodeId N3 = new NodeId("n3");
    static final PeerSettings.Limits LIMITS =
            new PeerSettings.Limits(
                    64 << 10,
                    1 << 20,
                    Await.LIMIT,
                    Await.LIMIT,
                    Duration.ofMillis(1),
                    Duration.ofMillis(50),
                    Await.LIMIT);

    final BlockingQueue<Throwable> fatalErrors = new LinkedBlockingQueue<>();
    private final Vertx vertx =
            Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2).setPreferNativeTransport(true));
    private final Map<NodeId, HostPort> addresses = freeAddresses();
    private final List<PeerTransport> transports = new ArrayList<>();

    private static Map<NodeId, HostPort> freeAddresses() {
        Map<NodeId, HostPort> addresses = new TreeMap<>();
        for (NodeId node : List.of(N1, N2, N3)) {
            addresses.put(node, new HostPort("127.0.0.1", TestPorts.next()));
        }
        return addresses;
    }

    HostPort address(NodeId node) {
        HostPort address = addresses.get(node);
        if (address == null) {
            throw new IllegalArgumentException("no address configured for " + node);
        }
        return address;
    }

    /** The default settings of a node. */
    PeerSettings settings(NodeId self) {
        return settings(CLUSTER, self, LIMITS);
    }

    PeerSettings settings(ClusterId cluster, NodeId self, PeerSettings.Limits limits) {
        HostPort address = addresses.getOrDefault(self, new HostPort("127.0.0.1", 0));
        return new PeerSettings(
                cluster,
                self,
                address,
                address,
                new HostPort("127.0.0.1", 8000),
                addresses,
                limits);
    }

    PeerTransport start(PeerSettings settings, PeerListener listener) {
        return start(settings, 1, listener);
    }

    PeerTransport start(PeerSettings settings, int shards, PeerListener listener) {
        PeerTransport transport = create(settings, shards);
        start(transport, listener);
        return transport;
    }

    PeerTransport create(PeerSettings settings, int shards) {
        return create(settings, CODEC, shards);
    }

    PeerTransport create(PeerSettings settings, MessageCodec codec, int shards) {
        // An event loop releases a closed port only when it next polls its sockets.
        Await.until(settings.bind() + " is free", () -> TestPorts.isFree(settings.bind().port()));
        PeerTransport transport =
                PeerTransport.create(vertx, settings, codec, shards, fatalErrors::add);
        transports.add(transport);
        return transport;
    }

    void start(PeerTransport transport, PeerListener listener) {
        await(transport.start(listener, () -> Epoch.FIRST, new Quota("bytes", Long.MAX_VALUE)));
    }

    @Override
    public void close() {
        transports.forEach(PeerTransport::abort);
        await(vertx.close());
    }

    static <T> T await(Future<T> future) {
        return Await.result(future.toCompletionStage().toCompletableFuture());
    }

    /** Stands for a write, whose message belongs to a module above this one. */
    record Data(long id, Epoch epoch, int bytes) implements PeerReply {
        @Override
        public void encode(Output out) {
            MessageFields.putBytes(out, new byte[bytes]);
        }

        static Data decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Data(id, epoch, MessageFields.readBytes(in).length);
        }
    }
}
