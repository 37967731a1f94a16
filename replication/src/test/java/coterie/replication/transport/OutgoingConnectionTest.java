package coterie.replication.transport;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Epoch;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import java.util.List;
import org.junit.jupiter.api.Test;

class OutgoingConnectionTest {

    /** A node that stops closes its client while attempts may still be queued on the loops. */
    @Test
    void anAttemptAfterTheClientHasClosedFailsWithoutAnException() throws Exception {
        Vertx vertx = Vertx.vertx();
        try (Fixture fixture = new Fixture()) {
            vertx.exceptionHandler(fixture.broken::add);
            PeerSettings settings = fixture.settings(Fixture.N1);
            TransportCounters counters = new TransportCounters();
            Peers peers = new Peers(settings, counters);
            Handshake handshake = new Handshake(settings, peers, 1, List::of, () -> Epoch.FIRST);
            TransportParts parts =
                    new TransportParts(
                            settings.limits(),
                            peers,
                            handshake,
                            counters,
                            new RejectionLog(),
                            settings.guard());
            ShardLoop loop = new ShardLoop(vertx, 0, peers, fixture.broken::add);
            Peer peer = requireNonNull(peers.get(Fixture.N2));
            NetClient client = vertx.createNetClient();
            Fixture.await(client.close());

            loop.execute(() -> new OutgoingConnection(loop, peer, parts, client).open());

            Fixture.until(() -> peer.status().tried() || !fixture.broken.isEmpty());
            assertThat(fixture.broken).isEmpty();
        } finally {
            Fixture.await(vertx.close());
        }
    }
}
