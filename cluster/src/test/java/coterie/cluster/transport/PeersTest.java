package coterie.cluster.transport;

import static coterie.cluster.transport.TransportFixture.N1;
import static coterie.cluster.transport.TransportFixture.N2;
import static coterie.cluster.transport.TransportFixture.N3;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.Gossip;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.RejectionReason;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the listener's events when members change while their old connections are still closing.
 */
class PeersTest {

    private static final Map<NodeId, HostPort> MEMBERS =
            Map.of(N1, new HostPort("h", 1), N2, new HostPort("h", 2), N3, new HostPort("h", 3));

    private final RecordingPeerListener listener = new RecordingPeerListener();
    private final Peers peers =
            new Peers(
                    new PeerSettings(
                            TransportFixture.CLUSTER,
                            N1,
                            new HostPort("h", 1),
                            new HostPort("h", 1),
                            new HostPort("h", 9),
                            MEMBERS,
                            TransportFixture.LIMITS),
                    new TransportCounters());

    private static final Greeting GREETING =
            new Greeting(
                    TransportFixture.CLUSTER,
                    N2,
                    0,
                    1,
                    Epoch.FIRST,
                    new HostPort("h", 2),
                    new HostPort("h", 8),
                    1 << 20,
                    Greeting.FEATURES,
                    new InitialMemberFingerprint(List.of()),
                    0,
                    null,
                    Map.of(),
                    null);

    private Peer peer(NodeId id) {
        return Objects.requireNonNull(peers.get(id));
    }

    @Test
    void removedPeerIsReportedDisconnectedOnceAndCausesNoFurtherEvents() throws Exception {
        peers.setListener(listener);
        Peer n2 = peer(N2);
        n2.addRetryTask(() -> listener.onConnected(new NodeId("retried")));
        peers.setMembers(Map.of(), Set.of(N2));
        assertThat(listener.nextConnectionEvent()).isEqualTo("disconnected n2");
        assertThat(listener.nextConnectionEvent()).isEqualTo("disconnected n3");

        n2.onOutgoingOpened(n2.address(), GREETING);
        n2.onOutgoingClosed();
        n2.onConnectFailed(
                n2.address(),
                new Handshake.RejectedByPeer(RejectionReason.FORMER_MEMBER, "removed"));
        n2.retryConnections();
        n2.onMessage(new Gossip.Ping(1, Epoch.FIRST, List.of()));
        peers.notifyConnected(N1);

        assertThat(listener.nextConnectionEvent()).isEqualTo("connected n1");
        assertThat(listener.messages).isEmpty();
        assertThat(peers.get(N2)).isNull();
        assertThat(peers.isFormerMember(N2)).isTrue();
        assertThat(peers.isFormerMember(N3)).isFalse();
    }

    @Test
    void eventsOfTheOldAddressPrecedeThoseOfTheNewAddress() throws Exception {
        peers.setListener(listener);
        Peer old = peer(N2);
        old.onOutgoingOpened(old.address(), GREETING);
        peers.setMembers(Map.of(N2, new HostPort("h", 22), N3, new HostPort("h", 3)), Set.of());
        Peer moved = peer(N2);
        moved.onOutgoingOpened(moved.address(), GREETING);
        old.onOutgoingClosed();
        peers.notifyConnected(N1);
        assertThat(
                        List.of(
                                listener.nextConnectionEvent(),
                                listener.nextConnectionEvent(),
                                listener.nextConnectionEvent()))
                .containsExactly("connected n2", "disconnected n2", "connected n2");
        assertThat(listener.nextConnectionEvent()).isEqualTo("connected n1");
        assertThat(peers.all()).extracting(Peer::id).containsExactly(N2, N3);
    }

    /** A peer announces its new address before the cluster metadata has it. */
    @Test
    void peerIsKeptWhenMetadataConfirmsItsAlternateAddress() {
        Peer n2 = peer(N2);
        HostPort oldAddress = n2.address();
        HostPort newAddress = new HostPort("h", 22);

        n2.setAlternateAddress(newAddress, true);
        assertThat(n2.address()).isEqualTo(newAddress);
        n2.onConnectFailed(newAddress, null);
        assertThat(n2.address()).as("the two addresses alternate").isEqualTo(oldAddress);
        n2.onConnectFailed(oldAddress, null);
        n2.onOutgoingOpened(n2.address(), GREETING);
        peers.setMembers(Map.of(N2, newAddress, N3, new HostPort("h", 3)), Set.of());

        assertThat(peers.get(N2)).isSameAs(n2);
        assertThat(n2.address()).isEqualTo(newAddress);
    }

    /** One event loop's attempt fails while another's handshake is in progress. */
    @Test
    void allEventLoopsUseTheAddressAtWhichOneHasConnected() {
        Peer n2 = peer(N2);
        HostPort working = n2.address();
        n2.setAlternateAddress(new HostPort("seed", 1), false);

        n2.onConnectFailed(working, null);
        n2.onOutgoingOpened(working, GREETING);

        assertThat(n2.address()).isEqualTo(working);
    }

    @Test
    void aSuggestionDoesNotDisplaceTheAddressOfAnOpenConnection() {
        Peer n2 = peer(N2);
        HostPort working = new HostPort("h", 22);
        n2.setAlternateAddress(working, true);
        n2.onOutgoingOpened(working, GREETING);

        n2.setAlternateAddress(new HostPort("seed", 1), false);

        assertThat(n2.address()).isEqualTo(working);
    }

    @Test
    void peerInstanceIsKeptUntilTheMemberIsRemoved() {
        Peer n3 = peer(N3);
        peers.setMembers(MEMBERS, Set.of());
        assertThat(peers.get(N3)).isSameAs(n3);
        peers.setMembers(Map.of(), Set.of(N3));
        peers.setMembers(MEMBERS, Set.of());
        assertThat(peers.get(N3)).isNotSameAs(n3);
    }
}
