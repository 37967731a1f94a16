package coterie.cluster.gossip;

import static coterie.cluster.gossip.GossipFixture.N2;
import static coterie.cluster.gossip.GossipFixture.N3;
import static coterie.cluster.gossip.GossipFixture.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.Gossip;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.Rumour;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RumourQueueTest {

    private static final MessageCodec CODEC = new MessageCodec();

    @Test
    void rumourIsDiscardedAtTheTransmitLimit() {
        RumourQueue queue = new RumourQueue(3);
        queue.add(Rumour.alive(N2, 1));
        for (int i = 0; i < 3; i++) {
            assertThat(queue.take(null, 100).rumours()).containsExactly(Rumour.alive(N2, 1));
        }
        assertThat(queue.take(null, 100).rumours()).isEmpty();
        assertThat(queue.size()).isZero();
    }

    @Test
    void loweringTheTransmitLimitDiscardsRumoursThatHaveReachedIt() {
        RumourQueue queue = new RumourQueue(1);
        queue.setTransmitLimit(3);
        queue.add(Rumour.alive(N2, 1));
        queue.take(null, 100);
        queue.add(Rumour.alive(N3, 1));
        queue.setTransmitLimit(1);
        assertThat(queue.take(null, 100).rumours()).containsExactly(Rumour.alive(N3, 1));
        assertThat(queue.size()).isZero();
    }

    @Test
    void discardRemovesAllRumoursAboutAMember() {
        RumourQueue queue = new RumourQueue(3);
        queue.add(suspect(N2, 0, N3));
        queue.add(suspect(N2, 0, new NodeId("n4")));
        queue.add(Rumour.alive(N3, 1));
        queue.take(null, 15);
        queue.discard(N2);
        queue.discard(new NodeId("n5"));
        assertThat(queue.take(null, 100).rumours()).containsExactly(Rumour.alive(N3, 1));
        assertThat(queue.size()).isEqualTo(1);
    }

    @Test
    void leastTransmittedRumoursAreSentFirst() {
        RumourQueue queue = new RumourQueue(5);
        for (int i = 10; i < 50; i++) {
            queue.add(Rumour.alive(new NodeId("m" + i), 1));
        }
        Map<NodeId, Integer> transmitCounts = new TreeMap<>();
        for (int i = 0; i < 40; i++) {
            for (Rumour rumour : queue.take(null, 30).rumours()) {
                transmitCounts.merge(rumour.member(), 1, Integer::sum);
            }
            int max = transmitCounts.values().stream().mapToInt(Integer::intValue).max().orElse(0);
            int min =
                    transmitCounts.size() < 40
                            ? 0
                            : transmitCounts.values().stream()
                                    .mapToInt(Integer::intValue)
                                    .min()
                                    .orElse(0);
            assertThat(max - min).isLessThanOrEqualTo(1);
        }
        assertThat(transmitCounts.values()).hasSize(40);
    }

    @Test
    void suspicionsByDifferentNodesAreKeptUntilANewerRumourReplacesThem() {
        RumourQueue queue = new RumourQueue(3);
        queue.add(suspect(N2, 0, N3));
        queue.add(suspect(N2, 0, new NodeId("n4")));
        assertThat(queue.size()).isEqualTo(2);
        queue.take(null, 100);
        queue.add(Rumour.alive(N2, 1));
        assertThat(queue.take(null, 100).rumours()).containsExactly(Rumour.alive(N2, 1));
        assertThat(queue.size()).isEqualTo(1);
    }

    @Test
    void batchFillsButNeverExceedsTheByteLimit() {
        RumourQueue queue = new RumourQueue(3);
        for (int i = 0; i < 1_000; i++) {
            queue.add(suspect(new NodeId("member-" + i), 1L << (i % 53), N3));
        }
        for (int i = 0; i < 50; i++) {
            RumourQueue.Batch batch = queue.take(null, GossipSettings.MAX_RUMOUR_BYTES);
            assertThat(batch.full()).isTrue();
            assertThat(bytesOf(batch.rumours()))
                    .isBetween(
                            GossipSettings.MAX_RUMOUR_BYTES - 30, GossipSettings.MAX_RUMOUR_BYTES);
        }
    }

    @Test
    void priorityRumourIsSentFirstAndNotDuplicated() {
        RumourQueue queue = new RumourQueue(3);
        queue.add(Rumour.alive(N2, 1));
        queue.add(suspect(N3, 1, N2));
        assertThat(queue.take(suspect(N3, 1, N2), 100).rumours())
                .containsExactly(suspect(N3, 1, N2), Rumour.alive(N2, 1));
    }

    @Test
    void transmitLimitGrowsLogarithmicallyWithClusterSize() {
        assertThat(List.of(3, 10, 100, 1_000).stream().map(GossipSettings::transmitLimit))
                .containsExactly(6, 9, 15, 21);
    }

    private static int bytesOf(List<Rumour> rumours) {
        Output withRumours = new Output();
        CODEC.encode(
                new Gossip.PingResult(1, Epoch.FIRST, true, new ArrayList<>(rumours)), withRumours);
        Output withoutRumours = new Output();
        CODEC.encode(new Gossip.PingResult(1, Epoch.FIRST, true, List.of()), withoutRumours);
        return withRumours.size() - withoutRumours.size();
    }
}
