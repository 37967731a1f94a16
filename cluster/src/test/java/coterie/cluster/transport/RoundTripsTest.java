package coterie.cluster.transport;

import static coterie.cluster.transport.TransportFixture.N1;
import static coterie.cluster.transport.TransportFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.PeerListener;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.transport.status.TransportStatistics;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class RoundTripsTest {

    private static final int ROUND_TRIP_COUNT = 100_000;
    private static final int IN_FLIGHT = 256;

    /**
     * Replies to requests. For each reply that it receives, it counts a round trip and sends
     * another request.
     */
    private static final class Echo implements PeerListener {

        private final CountDownLatch done = new CountDownLatch(ROUND_TRIP_COUNT);
        private final CountDownLatch connected = new CountDownLatch(1);
        private final ShardLoop shard;
        private int sentCount;

        Echo(ShardLoop shard) {
            this.shard = shard;
        }

        @Override
        public void onMessage(NodeId from, Message message) {
            shard.mailbox()
                    .post(() -> {
                        if (message instanceof Gossip.Ping) {
                            PeerReply reply = new PeerReply.Stored(message.id(), Epoch.FIRST);
                            shard.environment().send(from, reply);
                        } else {
                            done.countDown();
                            sendRequest(from);
                        }
                    });
        }

        private void sendRequest(NodeId peer) {
            if (sentCount < ROUND_TRIP_COUNT) {
                shard.environment()
                        .send(peer, new Gossip.Ping(sentCount++, Epoch.FIRST, List.of()));
            }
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

    @Test
    void completesManyConcurrentSmallRoundTrips() throws Exception {
        try (TransportFixture fixture = new TransportFixture()) {
            PeerTransport n1 = fixture.create(fixture.settings(N1), 1);
            PeerTransport n2 = fixture.create(fixture.settings(N2), 1);
            Echo requester = new Echo(n1.shards().getFirst());
            Echo responder = new Echo(n2.shards().getFirst());
            fixture.start(n1, requester);
            fixture.start(n2, responder);
            Await.latch(requester.connected);
            Await.latch(responder.connected);

            n1.shards()
                    .getFirst()
                    .mailbox()
                    .post(() -> {
                        for (int i = 0; i < IN_FLIGHT; i++) {
                            requester.sendRequest(N2);
                        }
                    });
            Await.latch(requester.done);
            TransportStatistics statistics = n1.statistics();
            assertThat(statistics.framesOut()).isEqualTo(ROUND_TRIP_COUNT);
            assertThat(statistics.droppedSends()).isZero();
        }
    }
}
