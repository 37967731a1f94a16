package coterie.cluster.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.PeerReply;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Compares the ring buffer with a reference model based on a linked map. */
class RecentRepliesTest {

    private static final int STEPS = 3_000;
    private static final int IDS = 200;

    private record Origin(NodeId from, long id) {}

    private record ModelEntry(long number, long nanos) {}

    private static final class CacheAndModel {
        private final RecentReplies cache = new RecentReplies(new MessageCodec());
        private final SequencedMap<Origin, ModelEntry> requests = new LinkedHashMap<>();
        private final Map<Long, PeerReply> replies = new HashMap<>();
        private final List<Long> awaitingReply = new ArrayList<>();

        void receive(Origin origin, long nanos) {
            long found = cache.find(origin.from(), origin.id());
            ModelEntry expected = requests.get(origin);
            if (expected == null) {
                assertThat(found).isEqualTo(RecentReplies.NOT_FOUND);
                long number = cache.add(origin.from(), origin.id(), nanos);
                requests.put(origin, new ModelEntry(number, nanos));
                awaitingReply.add(number);
            } else {
                assertThat(found).isEqualTo(expected.number());
                assertThat(cache.reply(found)).isEqualTo(replies.get(found));
            }
        }

        /** The chosen request may already have been evicted. */
        void replyToRandomRequest(SplittableRandom random) {
            if (!awaitingReply.isEmpty()) {
                long number = awaitingReply.remove(random.nextInt(awaitingReply.size()));
                PeerReply reply = new PeerReply.Stored(number, new Epoch(1));
                cache.storeReply(number, reply);
                replies.put(number, reply);
            }
        }

        void evictOldest() {
            if (!requests.isEmpty()) {
                assertThat(cache.oldestArrivalNanos())
                        .isEqualTo(requests.pollFirstEntry().getValue().nanos());
                cache.evictOldest();
            }
        }
    }

    @Test
    void cacheMatchesTheModelWhileItGrowsEvictsAndWrapsAround() {
        Property.forAll(
                30,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    int maxSize = random.nextInt(1, IDS);
                    CacheAndModel pair = new CacheAndModel();
                    for (int step = 0; step < STEPS; step++) {
                        NodeId from = new NodeId("n" + random.nextInt(2));
                        pair.receive(new Origin(from, seed + random.nextInt(IDS)), step);
                        if (random.nextBoolean()) {
                            pair.replyToRandomRequest(random);
                        }
                        if (pair.requests.size() > maxSize || random.nextInt(8) == 0) {
                            pair.evictOldest();
                        }
                        assertThat(pair.cache.size()).isEqualTo(pair.requests.size());
                    }
                });
    }
}
