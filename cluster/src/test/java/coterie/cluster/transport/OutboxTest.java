package coterie.cluster.transport;

import static coterie.cluster.transport.TransportFixture.CODEC;
import static coterie.cluster.transport.TransportFixture.N1;
import static coterie.cluster.transport.TransportFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.Gossip;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.HostPort;
import coterie.ring.Epoch;
import coterie.ring.await.Await;
import coterie.storage.memory.Quota;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OutboxTest {

    private static final Message PING = new Gossip.Ping(1, Epoch.FIRST, List.of());
    private static final int PING_BYTES = 19;
    private static final int FRAMES = 1_000;

    private static Message writeRequestOfSize(int bytes) {
        return new TransportFixture.Data(1, Epoch.FIRST, bytes);
    }

    @Test
    void queuesFramesExactlyUpToTheBacklogLimit() {
        Vertx vertx = Vertx.vertx();
        try {
            TransportCounters counters = new TransportCounters();
            int frameBytes = FrameReader.HEADER_BYTES + PING_BYTES;
            ShardLoop loop =
                    new ShardLoop(
                            vertx,
                            CODEC,
                            0,
                            new Peers(settingsWithoutPort(), counters),
                            failure -> assertThat(failure).isNull());
            PeerSettings.Limits limits =
                    new PeerSettings.Limits(
                            FrameReader.HANDSHAKE_LIMIT_BYTES,
                            FRAMES * frameBytes + frameBytes - 1,
                            Duration.ofSeconds(1),
                            Duration.ofSeconds(1),
                            Duration.ofSeconds(1),
                            Duration.ofSeconds(1),
                            Await.LIMIT);
            Outbox outbox =
                    new Outbox(loop, limits, counters, new Quota("bytes", Long.MAX_VALUE), () -> 0);
            for (int i = 0; i < FRAMES; i++) {
                assertThat(outbox.isCongested())
                        .isEqualTo(
                                (FRAMES + 1 - i) * frameBytes - 1
                                        < FrameReader.HEADER_BYTES + limits.frameBytes());
                assertThat(outbox.add(PING)).isTrue();
            }
            assertThat(outbox.add(PING)).isFalse();
            outbox.clear();
            assertThat(outbox.add(PING)).isTrue();
        } finally {
            TransportFixture.await(vertx.close());
        }
    }

    @Test
    void messageSuppressesOnlyTheNextHeartbeat() throws Exception {
        Vertx vertx = Vertx.vertx();
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            TransportCounters counters = new TransportCounters();
            Peers peers = new Peers(settingsWithoutPort(), counters);
            ShardLoop loop =
                    new ShardLoop(vertx, CODEC, 0, peers, fault -> assertThat(fault).isNull());
            Outbox outbox =
                    new Outbox(
                            loop,
                            TransportFixture.LIMITS,
                            counters,
                            new Quota("bytes", Long.MAX_VALUE),
                            () -> 0);
            loop.context()
                    .runOnContext(_ ->
                            vertx.createNetClient()
                                    .connect(server.getLocalPort(), "127.0.0.1")
                                    .onSuccess(socket -> {
                                        outbox.open(socket, PING_BYTES);
                                        outbox.add(PING);
                                    }));
            try (RawPeer peer = new RawPeer(server.accept())) {
                assertThat(peer.readFrame()).isEqualTo(RawPeer.bytesOf(PING));

                loop.execute(() -> {
                    outbox.addHeartbeat();
                    outbox.add(PING);
                });
                assertThat(peer.readFrame()).isEqualTo(RawPeer.bytesOf(PING));

                loop.execute(outbox::addHeartbeat);
                loop.execute(outbox::addHeartbeat);
                assertThat(peer.readFrame()).containsExactly(Heartbeat.KIND);
            }
        } finally {
            TransportFixture.await(vertx.close());
        }
    }

    private static PeerSettings settingsWithoutPort() {
        HostPort unboundAddress = new HostPort("127.0.0.1", 0);
        return new PeerSettings(
                TransportFixture.CLUSTER,
                N1,
                unboundAddress,
                unboundAddress,
                unboundAddress,
                Map.of(N1, unboundAddress),
                TransportFixture.LIMITS);
    }

    /**
     * The peer accepts the connection and then reads nothing, so the backlog fills once the socket
     * buffers are full.
     */
    @Test
    void dropsMessagesWhenThePeerStopsReading() throws Exception {
        try (TransportFixture fixture = new TransportFixture()) {
            HostPort address = fixture.address(N2);
            try (ServerSocket server =
                    new ServerSocket(address.port(), 1, InetAddress.getByName(address.host()))) {
                RecordingPeerListener listener = new RecordingPeerListener();
                PeerTransport n1 = fixture.start(fixture.settings(N1), listener);
                try (RawPeer stalledPeer = new RawPeer(server.accept())) {
                    stalledPeer.acceptHello(fixture.settings(N2));
                    listener.waitFor("connected n2");

                    ShardLoop shard = n1.shards().getFirst();
                    Message message = writeRequestOfSize(32 << 10);
                    CompletableFuture<Void> firstDrop = new CompletableFuture<>();
                    sendUntilDropped(n1, shard, message, firstDrop);
                    Await.result(firstDrop);
                    assertThat(n1.statistics().droppedSends()).isPositive();
                    assertThat(n1.statistics().outgoingConnections()).isEqualTo(1);
                }
            }
        }
    }

    private static void sendUntilDropped(
            PeerTransport transport,
            ShardLoop shard,
            Message message,
            CompletableFuture<Void> firstDrop) {
        shard.mailbox()
                .post(() -> {
                    shard.environment().send(N2, message);
                    if (transport.statistics().droppedSends() > 0) {
                        firstDrop.complete(null);
                    } else {
                        sendUntilDropped(transport, shard, message, firstDrop);
                    }
                });
    }

    @Test
    void dropsMessageThatExceedsThePeersFrameLimit() throws Exception {
        try (TransportFixture fixture = new TransportFixture()) {
            RecordingPeerListener listener1 = new RecordingPeerListener();
            RecordingPeerListener listener2 = new RecordingPeerListener();
            PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
            PeerTransport n2 = fixture.start(fixture.settings(N2), listener2);
            listener1.waitFor("connected n2");
            ShardLoop shard = n1.shards().getFirst();
            shard.mailbox()
                    .post(() -> {
                        shard.environment()
                                .send(N2, writeRequestOfSize(TransportFixture.LIMITS.frameBytes()));
                        shard.environment().send(N2, PING);
                    });
            assertThat(listener2.nextMessage().message()).isEqualTo(PING);
            assertThat(n1.statistics().droppedSends()).isEqualTo(1);
            assertThat(n2.statistics().malformedFrames()).isZero();
        }
    }

    @Test
    void framesArriveInOrderWhetherOrNotTheyFitTheWindow() throws Exception {
        try (TransportFixture fixture = new TransportFixture()) {
            PeerSettings.Limits limits = PeerSettings.Limits.forMaxValueBytes(1 << 20);
            RecordingPeerListener listener1 = new RecordingPeerListener();
            RecordingPeerListener listener2 = new RecordingPeerListener();
            PeerTransport n1 =
                    fixture.start(
                            fixture.settings(TransportFixture.CLUSTER, N1, limits), listener1);
            fixture.start(fixture.settings(TransportFixture.CLUSTER, N2, limits), listener2);
            listener1.waitFor("connected n2");
            ShardLoop shard = n1.shards().getFirst();
            List<Message> messages =
                    new Random(1)
                            .ints(40, 0, 21)
                            .mapToObj(bits -> writeRequestOfSize(1 << bits))
                            .toList();

            shard.execute(() -> messages.forEach(next -> shard.environment().send(N2, next)));

            for (Message message : messages) {
                assertThat(listener2.nextMessage().message()).isEqualTo(message);
            }
        }
    }

    @Test
    void gossipPassesTheBacklogButNotAFrameThatHasBegun() throws Exception {
        try (TransportFixture fixture = new TransportFixture()) {
            PeerSettings.Limits limits = PeerSettings.Limits.forMaxValueBytes(1 << 20);
            RecordingPeerListener listener1 = new RecordingPeerListener();
            RecordingPeerListener listener2 = new RecordingPeerListener();
            PeerTransport n1 =
                    fixture.start(
                            fixture.settings(TransportFixture.CLUSTER, N1, limits), listener1);
            fixture.start(fixture.settings(TransportFixture.CLUSTER, N2, limits), listener2);
            listener1.waitFor("connected n2");
            Message large = writeRequestOfSize(10 << 20);
            Message small = writeRequestOfSize(1);
            ShardLoop shard = n1.shards().getFirst();
            shard.mailbox()
                    .post(() -> {
                        shard.environment().send(N2, PING);
                        shard.environment().send(N2, large);
                        shard.environment().send(N2, small);
                        shard.environment().send(N2, PING);
                        // This follows the first flush.
                        shard.execute(() -> shard.environment().send(N2, PING));
                    });
            for (Message expected : List.of(PING, PING, large, PING, small)) {
                assertThat(listener2.nextMessage().message()).isEqualTo(expected);
            }
        }
    }
}
