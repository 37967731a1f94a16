package coterie.cluster.transport;

import static coterie.cluster.transport.TransportFixture.N1;
import static coterie.cluster.transport.TransportFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.Gossip;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.PeerStatus;
import coterie.cluster.transport.status.RejectionReason;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.await.Await;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerTransportTest {

    private final TransportFixture fixture = new TransportFixture();
    private final RecordingPeerListener listener1 = new RecordingPeerListener();
    private final RecordingPeerListener listener2 = new RecordingPeerListener();

    @AfterEach
    void close() throws Exception {
        fixture.close();
        assertThat(fixture.fatalErrors).isEmpty();
    }

    private static Gossip ping(long id) {
        return new Gossip.Ping(id, Epoch.FIRST, List.of());
    }

    private static void send(PeerTransport from, NodeId to, Message... messages) {
        ShardLoop shard = from.shards().getFirst();
        shard.mailbox()
                .post(() -> {
                    for (Message message : messages) {
                        shard.environment().send(to, message);
                    }
                });
    }

    @Test
    void deliversMessagesInBothDirectionsWithTheSenderId() throws Exception {
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        PeerTransport n2 = fixture.start(fixture.settings(N2), listener2);
        PeerRequest<?> read = new PeerRequest.Probe(1, Epoch.FIRST, PartitionId.of(3));
        PeerReply stored = new PeerReply.Stored(1, Epoch.FIRST);
        listener1.waitFor("connected n2");

        send(n1, N2, read);
        assertThat(listener2.nextMessage()).isEqualTo(new RecordingPeerListener.Received(N1, read));
        listener2.waitFor("connected n1");
        send(n2, N1, stored);
        assertThat(listener1.nextMessage())
                .isEqualTo(new RecordingPeerListener.Received(N2, stored));
    }

    @Test
    void queuesMessagesWhileConnecting() throws Exception {
        fixture.start(fixture.settings(N2), listener2);
        PeerTransport n1 = fixture.start(fixture.settings(N1), 2, listener1);
        ShardLoop secondShard = n1.shards().get(1);

        secondShard.mailbox().post(() -> secondShard.environment().send(N2, ping(5)));

        assertThat(listener2.nextMessage().message()).isEqualTo(ping(5));
    }

    @Test
    void reportsWhichPeersAreReachable() throws Exception {
        PeerTransport n2 = fixture.start(fixture.settings(N2), listener2);
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        List<String> firstEvents =
                List.of(listener1.nextConnectionEvent(), listener1.nextConnectionEvent());
        assertThat(firstEvents).containsExactlyInAnyOrder("connected n2", "disconnected n3");
        assertThat(n1.peers())
                .extracting(PeerStatus::connectionAttempted)
                .containsExactly(true, true);
        assertThat(n1.peers()).extracting(PeerStatus::connected).containsExactly(true, false);
        assertThat(n1.peers())
                .extracting(PeerStatus::runsLatestVersion)
                .containsExactly(true, false);
        assertThat(n1.peers().getFirst().httpAddress()).isEqualTo(new HostPort("127.0.0.1", 8000));

        n2.abort();
        assertThat(listener1.nextConnectionEvent()).isEqualTo("disconnected n2");
        assertThat(n1.statistics().outgoingConnections()).isZero();
    }

    /** The old release accepts this node's hello, so only its welcome shows what it is. */
    @Test
    void peerOfAnOldReleaseShowsAsIncompatibleUntilItStops() throws Exception {
        PeerTransport n1;
        try (ServerSocket n2 =
                new ServerSocket(
                        fixture.address(N2).port(), 50, InetAddress.getLoopbackAddress())) {
            n2.setSoTimeout(Await.LIMIT_MILLIS);
            n1 = fixture.start(fixture.settings(N1), listener1);
            try (RawPeer connection = new RawPeer(n2.accept())) {
                connection.readFrame();
                connection.writeFrame(
                        ReleasedGreetings.of(
                                ClusterVersion.V0_8, HandshakeFrame.WELCOME, fixture.settings(N2)));
                assertThat(connection.isClosedByPeer()).isTrue();
            }

            Await.until(
                    "n1 has noted the rejection", () -> n1.peers().getFirst().rejection() != null);
            PeerStatus status = n1.peers().getFirst();
            assertThat(status.rejection()).isEqualTo(RejectionReason.INCOMPATIBLE_VERSION);
            assertThat(status.rejectionDetail()).contains("node n2 runs a release before 0.10");
            assertThat(status.connected()).isFalse();
        }

        Await.until("n1 has noticed the stop", () -> n1.peers().getFirst().rejection() == null);
    }

    @Test
    void reconnectsToARestartedPeer() throws Exception {
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        PeerTransport n2 = fixture.start(fixture.settings(N2), listener2);
        listener1.waitFor("connected n2");
        TransportFixture.await(n2.close());
        assertThat(listener1.nextConnectionEvent()).isEqualTo("disconnected n2");

        RecordingPeerListener restartedListener = new RecordingPeerListener();
        fixture.start(fixture.settings(N2), restartedListener);
        listener1.waitFor("connected n2");
        send(n1, N2, ping(9));
        assertThat(restartedListener.nextMessage())
                .isEqualTo(new RecordingPeerListener.Received(N1, ping(9)));
    }

    /**
     * All loops share one port, and any of them may accept a connection, so the caller redials
     * until the indexes match.
     */
    @Test
    void connectsShardsWithTheSameIndex() throws Exception {
        PeerTransport n1 = fixture.create(fixture.settings(N1), 2);
        PeerTransport n2 = fixture.create(fixture.settings(N2), 2);
        BlockingQueue<List<Object>> threads = new LinkedBlockingQueue<>();
        RecordingPeerListener threadRecorder =
                new RecordingPeerListener() {
                    @Override
                    public void onMessage(NodeId from, Message message) {
                        threads.add(List.of(message.id(), Thread.currentThread()));
                    }
                };
        fixture.start(n2, threadRecorder);
        new RawPeer(fixture.address(N2)).close();
        fixture.start(n1, listener1);
        for (ShardLoop shard : n1.shards()) {
            shard.mailbox().post(() -> shard.environment().send(N2, ping(shard.index())));
        }
        List<List<Object>> arrived = List.of(Await.next(threads), Await.next(threads));
        List<List<Object>> expected = new ArrayList<>();
        for (ShardLoop shard : n2.shards()) {
            BlockingQueue<Thread> thread = new LinkedBlockingQueue<>();
            shard.mailbox().post(() -> thread.add(Thread.currentThread()));
            expected.add(List.of((long) shard.index(), Await.next(thread)));
        }
        assertThat(arrived).containsExactlyInAnyOrderElementsOf(expected);
    }

    @Test
    void closesOutgoingConnectionAfterMissedHeartbeats() throws Exception {
        HostPort address = fixture.address(N2);
        try (ServerSocket server =
                new ServerSocket(address.port(), 1, InetAddress.getByName(address.host()))) {
            fixture.start(
                    fixture.settings(TransportFixture.CLUSTER, N1, limitsWithFastHeartbeat()),
                    listener1);
            try (RawPeer silentPeer = new RawPeer(server.accept())) {
                silentPeer.acceptHello(fixture.settings(N2));
                listener1.waitFor("connected n2");
                for (int i = 0; i < Heartbeat.MAX_SILENT_INTERVALS; i++) {
                    assertThat(silentPeer.readFrame()).containsExactly(Heartbeat.KIND);
                }
                listener1.waitFor("disconnected n2");
                assertThat(silentPeer.isClosedByPeer()).isTrue();
            }
        }
    }

    @Test
    void closesIncomingConnectionAfterMissedHeartbeats() throws Exception {
        PeerTransport n1 =
                fixture.start(
                        fixture.settings(TransportFixture.CLUSTER, N1, limitsWithFastHeartbeat()),
                        listener1);
        try (RawPeer silentPeer = new RawPeer(fixture.address(N1))) {
            silentPeer.sendHello(fixture.settings(N2), fixture.settings(N1));
            for (int i = 0; i < Heartbeat.MAX_SILENT_INTERVALS; i++) {
                assertThat(silentPeer.readFrame()).containsExactly(Heartbeat.KIND);
            }
            assertThat(silentPeer.isClosedByPeer()).isTrue();
        }
        assertThat(n1.statistics().malformedFrames()).isZero();
        assertThat(n1.statistics().framesIn()).isZero();
    }

    private static PeerSettings.Limits limitsWithFastHeartbeat() {
        return new PeerSettings.Limits(
                64 << 10,
                1 << 20,
                Await.LIMIT,
                Duration.ofMillis(1),
                Duration.ofMillis(1),
                Duration.ofMillis(50),
                Await.LIMIT);
    }

    @Test
    void flushesQueuedMessagesBeforeClosing() throws Exception {
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        fixture.start(fixture.settings(N2), listener2);
        listener1.waitFor("connected n2");

        ShardLoop shard = n1.shards().getFirst();
        CountDownLatch sent = new CountDownLatch(1);
        shard.mailbox()
                .post(() -> {
                    shard.environment().send(N2, ping(1));
                    n1.close();
                    sent.countDown();
                });
        Await.latch(sent);
        assertThat(listener2.nextMessage().message()).isEqualTo(ping(1));
    }

    @Test
    void runsNothingAfterAnAbort() throws Exception {
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        List<String> ran = new ArrayList<>();
        ShardLoop shard = n1.shards().getFirst();
        CountDownLatch done = new CountDownLatch(1);
        shard.mailbox()
                .post(() -> {
                    shard.environment().schedule(0, () -> ran.add("timer"));
                    shard.mailbox().post(() -> ran.add("task"));
                    n1.abort();
                    shard.context()
                            .runOnContext(_ -> shard.context().runOnContext(_ -> done.countDown()));
                });
        Await.latch(done);
        assertThat(ran).isEmpty();
    }

    @Test
    void deliversMessageToSelfAsynchronously() throws Exception {
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        ShardLoop shard = n1.shards().getFirst();
        List<Integer> receivedDuringSend = new ArrayList<>();
        CountDownLatch sent = new CountDownLatch(1);
        shard.mailbox()
                .post(() -> {
                    shard.environment().send(N1, ping(3));
                    receivedDuringSend.add(listener1.messages.size());
                    sent.countDown();
                });
        Await.latch(sent);
        assertThat(receivedDuringSend).containsExactly(0);
        assertThat(listener1.nextMessage())
                .isEqualTo(new RecordingPeerListener.Received(N1, ping(3)));
    }

    @Test
    void batchesMessagesOfOneTaskIntoOneWrite() throws Exception {
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        fixture.start(fixture.settings(N2), listener2);
        listener1.waitFor("connected n2");
        Message[] messages = new Message[1_000];
        for (int i = 0; i < messages.length; i++) {
            messages[i] = ping(i);
        }
        send(n1, N2, messages);
        for (Message message : messages) {
            assertThat(listener2.nextMessage().message()).isEqualTo(message);
        }
        assertThat(n1.statistics().framesOut()).isEqualTo(1_000);
        assertThat(n1.statistics().writes()).isEqualTo(1);
    }

    @Test
    void dropsMessageToAnUnknownNode() throws Exception {
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        send(n1, new NodeId("unknown"), ping(1));
        send(n1, N1, ping(2));
        assertThat(listener1.nextMessage().message()).isEqualTo(ping(2));
        assertThat(n1.statistics().droppedSends()).isEqualTo(1);
    }

    @Test
    void reportsTaskExceptionAsFatalError() throws Exception {
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        IllegalStateException bug = new IllegalStateException("a bug");
        n1.shards()
                .getFirst()
                .mailbox()
                .post(() -> {
                    throw bug;
                });
        assertThat(Await.next(fixture.fatalErrors)).isSameAs(bug);
    }

    @Test
    void cancelsATimer() throws Exception {
        PeerTransport n1 = fixture.start(fixture.settings(N1), listener1);
        ShardLoop shard = n1.shards().getFirst();
        List<String> fired = new ArrayList<>();
        CountDownLatch done = new CountDownLatch(1);
        shard.mailbox()
                .post(() -> {
                    var first = shard.environment().schedule(1_000_000, () -> fired.add("first"));
                    shard.environment().schedule(2_000_000, () -> fired.add("second"));
                    shard.environment().schedule(3_000_000, done::countDown);
                    first.cancel();
                });
        Await.latch(done);
        assertThat(fired).containsExactly("second");
    }
}
