package coterie.cluster.transport;

import static coterie.cluster.transport.TransportFixture.N1;
import static coterie.cluster.transport.TransportFixture.N2;
import static coterie.cluster.transport.TransportFixture.N3;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.message.Gossip;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.PeerStatus;
import coterie.cluster.transport.status.RejectionReason;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests adding, removing and moving peers while the transport runs, over real sockets. */
class TransportMembershipTest {

    private static final String FORMER_MEMBER_REJECTION =
            "rejected by n1: node n2 has left the cluster or was removed, and its id cannot be reused";

    private final TransportFixture fixture = new TransportFixture();
    private final RecordingPeerListener listener1 = new RecordingPeerListener();
    private final RecordingPeerListener listener2 = new RecordingPeerListener();

    @AfterEach
    void close() {
        fixture.close();
        assertThat(fixture.fatalErrors).isEmpty();
    }

    private static Gossip ping(long id) {
        return new Gossip.Ping(id, Epoch.FIRST, List.of());
    }

    private static void send(PeerTransport from, int shard, NodeId to, Message message) {
        ShardLoop loop = from.shards().get(shard);
        loop.mailbox().post(() -> loop.environment().send(to, message));
    }

    private PeerSettings settingsWithPeers(NodeId self, NodeId... others) {
        PeerSettings defaults = fixture.settings(self);
        return new PeerSettings(
                defaults.clusterId(),
                self,
                defaults.bind(),
                defaults.advertised(),
                defaults.httpAdvertised(),
                members(others),
                defaults.limits());
    }

    private Map<NodeId, HostPort> members(NodeId... ids) {
        Map<NodeId, HostPort> members = new TreeMap<>();
        for (NodeId id : ids) {
            members.put(id, fixture.address(id));
        }
        return members;
    }

    private static List<HostPort> connections(ShardLoop loop) throws InterruptedException {
        BlockingQueue<List<HostPort>> connections = new LinkedBlockingQueue<>();
        loop.context().runOnContext(_ -> connections.add(loop.connectionAddresses()));
        return Await.next(connections);
    }

    @Test
    void peersAddedAtRunTimeExchangeMessagesInBothDirections() throws Exception {
        PeerTransport n1 = fixture.start(settingsWithPeers(N1), 2, listener1);
        PeerTransport n2 = fixture.start(settingsWithPeers(N2), 2, listener2);
        assertThat(n1.peers()).isEmpty();

        n1.setMembers(members(N1, N2), Set.of());
        n2.setMembers(members(N1, N2), Set.of());
        listener1.waitFor("connected n2");
        listener2.waitFor("connected n1");
        for (int shard = 0; shard < 2; shard++) {
            send(n1, shard, N2, ping(shard));
            assertThat(listener2.nextMessage())
                    .isEqualTo(new RecordingPeerListener.Received(N1, ping(shard)));
            send(n2, shard, N1, ping(shard));
            assertThat(listener1.nextMessage())
                    .isEqualTo(new RecordingPeerListener.Received(N2, ping(shard)));
        }
        assertThat(n1.peers()).extracting(PeerStatus::id).containsExactly(N2);
    }

    @Test
    void membersSetBeforeStartAreConnectedAtStart() throws Exception {
        PeerTransport n1 = fixture.create(settingsWithPeers(N1, N3), 1);
        n1.setMembers(members(N1, N2), Set.of(N3));
        fixture.start(n1, listener1);
        fixture.start(settingsWithPeers(N2, N1), listener2);
        assertThat(connections(n1.shards().getFirst())).containsExactly(fixture.address(N2));
        listener1.waitFor("connected n2");
    }

    @Test
    void unchangedMemberKeepsItsConnection() throws Exception {
        PeerTransport n1 = fixture.start(settingsWithPeers(N1, N2), listener1);
        fixture.start(settingsWithPeers(N2, N1), listener2);
        listener1.waitFor("connected n2");
        n1.setMembers(members(N1, N2, N3), Set.of());
        assertThat(listener1.nextConnectionEvent()).isEqualTo("disconnected n3");
        n1.setMembers(members(N2), Set.of(N3));
        send(n1, 0, N2, ping(1));
        assertThat(listener2.nextMessage().message()).isEqualTo(ping(1));
        assertThat(n1.peers()).extracting(PeerStatus::connected).containsExactly(true);
        assertThat(n1.statistics().outgoingConnections()).isEqualTo(1);
    }

    @Test
    void removedMemberIsDisconnectedAndRejectedAndStopsRetrying() throws Exception {
        PeerTransport n1 = fixture.start(settingsWithPeers(N1, N2), 2, listener1);
        PeerTransport n2 = fixture.start(settingsWithPeers(N2, N1), 2, listener2);
        listener1.waitFor("connected n2");
        listener2.waitFor("connected n1");
        send(n1, 1, N2, ping(1));
        send(n2, 1, N1, ping(2));
        assertThat(listener2.nextMessage().message()).isEqualTo(ping(1));
        assertThat(listener1.nextMessage().message()).isEqualTo(ping(2));

        n1.setMembers(members(N1), Set.of(N2));

        listener1.waitFor("disconnected n2");
        listener2.waitFor(FORMER_MEMBER_REJECTION);
        listener2.waitFor(FORMER_MEMBER_REJECTION);
        Await.until("the connection is closed", () -> n1.statistics().incomingConnections() == 0);
        assertThat(n1.statistics().outgoingConnections()).isZero();
        assertThat(n1.peers()).isEmpty();
        for (ShardLoop loop : n1.shards()) {
            assertThat(connections(loop)).isEmpty();
        }
        assertThat(n2.statistics().rejectedByPeers())
                .containsEntry(RejectionReason.FORMER_MEMBER, 2L);
        send(n1, 0, N2, ping(3));
        Await.until("the message is dropped", () -> n1.statistics().droppedSends() == 1);
    }

    @Test
    void nodeRejectedAsFormerMemberRetriesOnlyWhenThePeerConnects() throws Exception {
        HostPort address = fixture.address(N1);
        PeerTransport n2;
        try (ServerSocket server =
                new ServerSocket(address.port(), 1, InetAddress.getByName(address.host()))) {
            n2 = fixture.start(settingsWithPeers(N2, N1), listener2);
            try (RawPeer rejectingPeer = new RawPeer(server.accept())) {
                rejectingPeer.readFrame();
                rejectingPeer.write(
                        HandshakeFrame.rejection(RejectionReason.FORMER_MEMBER, "gone").getBytes());
                listener2.waitFor("rejected by n1: gone");
            }
            send(n2, 0, N1, ping(1));
            Await.until("the message is dropped", () -> n2.statistics().droppedSends() == 1);
            try (RawPeer n1 = new RawPeer(fixture.address(N2))) {
                n1.sendHello(settingsWithPeers(N1, N2), settingsWithPeers(N2, N1));
                try (RawPeer acceptingPeer = new RawPeer(server.accept())) {
                    acceptingPeer.acceptHello(settingsWithPeers(N1, N2));
                    listener2.waitFor("connected n1");
                }
            }
        }
    }

    @Test
    void rejectionDistinguishesUnknownNodesFromFormerMembers() throws Exception {
        PeerTransport n1 = fixture.start(settingsWithPeers(N1), listener1);
        n1.setMembers(members(N1), Set.of(N3));
        assertThat(rejectionOf(N2)).isEqualTo(RejectionReason.UNKNOWN_NODE);
        assertThat(rejectionOf(N3)).isEqualTo(RejectionReason.FORMER_MEMBER);
        n1.setMembers(members(N1, N2), Set.of(N3));
        try (RawPeer peer = new RawPeer(fixture.address(N1))) {
            assertThat(peer.sendHello(settingsWithPeers(N2, N1), settingsWithPeers(N1)))
                    .isInstanceOf(Handshake.Accepted.class);
        }
    }

    private RejectionReason rejectionOf(NodeId node) throws Exception {
        try (RawPeer peer = new RawPeer(fixture.address(N1))) {
            return ((Handshake.RejectedByPeer)
                            peer.sendHello(settingsWithPeers(node), settingsWithPeers(N1)))
                    .reason();
        }
    }

    @Test
    void addressChangeClosesOldConnectionsAndConnectsToTheNewAddress() throws Exception {
        PeerTransport n1 = fixture.start(settingsWithPeers(N1, N2), listener1);
        HostPort newAddress = fixture.address(N3);
        try (ServerSocket oldServer = listenAt(fixture.address(N2));
                ServerSocket newServer = listenAt(newAddress);
                RawPeer oldConnection = new RawPeer(oldServer.accept())) {
            oldConnection.acceptHello(settingsWithPeers(N2, N1));
            listener1.waitFor("connected n2");
            try (RawPeer incoming = new RawPeer(fixture.address(N1))) {
                assertThat(incoming.sendHello(settingsWithPeers(N2, N1), settingsWithPeers(N1)))
                        .isInstanceOf(Handshake.Accepted.class);

                n1.setMembers(Map.of(N1, fixture.address(N1), N2, newAddress), Set.of());

                assertThat(listener1.nextConnectionEvent()).isEqualTo("disconnected n2");
                assertThat(oldConnection.isClosedByPeer()).isTrue();
                assertThat(incoming.isClosedByPeer()).isTrue();
            }
            try (RawPeer newConnection = new RawPeer(newServer.accept())) {
                newConnection.acceptHello(settingsWithPeers(N2, N1));
                assertThat(listener1.nextConnectionEvent()).isEqualTo("connected n2");
                send(n1, 0, N2, ping(5));
                assertThat(newConnection.readFrame()).isEqualTo(RawPeer.bytesOf(ping(5)));
            }
        }
        assertThat(connections(n1.shards().getFirst())).containsExactly(newAddress);
        assertThat(n1.peers()).extracting(PeerStatus::address).containsExactly(newAddress);
    }

    private static ServerSocket listenAt(HostPort address) throws Exception {
        return new ServerSocket(address.port(), 1, InetAddress.getByName(address.host()));
    }

    @Test
    void nodeCannotBeBothCurrentAndFormerMember() {
        PeerTransport n1 = fixture.start(settingsWithPeers(N1, N2), listener1);
        assertThatThrownBy(() -> n1.setMembers(members(N1, N2, N3), Set.of(N2)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("n2");
        assertThat(n1.peers()).extracting(PeerStatus::id).containsExactly(N2);
    }

    @Test
    void rapidMembershipChangesLeakNoConnections() throws Exception {
        PeerTransport n1 = fixture.start(settingsWithPeers(N1), 2, listener1);
        fixture.start(settingsWithPeers(N2, N1), listener2);
        for (int i = 0; i < 200; i++) {
            n1.setMembers(members(N1, N2, N3), Set.of());
            n1.setMembers(members(N1), Set.of());
        }
        for (ShardLoop loop : n1.shards()) {
            assertThat(connections(loop)).isEmpty();
        }
        Await.until(
                "all connections are closed",
                () ->
                        n1.statistics().outgoingConnections() == 0
                                && n1.statistics().incomingConnections() == 0);
        n1.setMembers(members(N1, N2), Set.of());
        listener1.waitFor("connected n2");
        send(n1, 1, N2, ping(9));
        assertThat(listener2.nextMessage().message()).isEqualTo(ping(9));
    }
}
