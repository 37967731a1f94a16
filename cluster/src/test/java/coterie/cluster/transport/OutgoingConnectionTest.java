package coterie.cluster.transport;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.MessageCodec;
import coterie.ring.Epoch;
import coterie.ring.await.Await;
import coterie.storage.memory.Quota;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import org.junit.jupiter.api.Test;

class OutgoingConnectionTest {

    /**
     * A node that shuts down closes its NetClient while connection attempts may still be queued on
     * the event loops.
     */
    @Test
    void connectAttemptAfterNetClientIsClosedFailsWithoutThrowing() throws Exception {
        Vertx vertx = Vertx.vertx();
        try (TransportFixture fixture = new TransportFixture()) {
            vertx.exceptionHandler(fixture.fatalErrors::add);
            PeerSettings settings = fixture.settings(TransportFixture.N1);
            TransportCounters counters = new TransportCounters();
            Peers peers = new Peers(settings, counters);
            Handshake handshake = new Handshake(settings, peers, 1, () -> Epoch.FIRST);
            TransportContext context =
                    new TransportContext(
                            settings.limits(),
                            peers,
                            handshake,
                            counters,
                            new RejectionLog(),
                            settings.authenticator(),
                            new Quota("bytes", Long.MAX_VALUE));
            ShardLoop loop =
                    new ShardLoop(vertx, new MessageCodec(), 0, peers, fixture.fatalErrors::add);
            Peer peer = requireNonNull(peers.get(TransportFixture.N2));
            NetClient client = vertx.createNetClient();
            TransportFixture.await(client.close());

            loop.execute(() -> new OutgoingConnection(loop, peer, context, client).open());

            Await.until(
                    "the attempt has ended",
                    () -> peer.status().connectionAttempted() || !fixture.fatalErrors.isEmpty());
            assertThat(fixture.fatalErrors).isEmpty();
        } finally {
            TransportFixture.await(vertx.close());
        }
    }
}
