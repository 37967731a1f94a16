package coterie.replication.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.transport.message.PeerReply;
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

/** The ring of arrays against a linked map. */
class RecentRepliesTest {

    private static final int STEPS = 3_000;
    private static final int IDS = 200;

    private record Origin(NodeId from, long id) {}

    private record Added(long number, long nanos) {}

    private static final class Both {
        private final RecentReplies recent = new RecentReplies();
        private final SequencedMap<Origin, Added> requests = new LinkedHashMap<>();
        private final Map<Long, PeerReply> replies = new HashMap<>();
        private final List<Long> unanswered = new ArrayList<>();

        void receive(Origin origin, long nanos) {
            long found = recent.find(origin.from(), origin.id());
            Added known = requests.get(origin);
            if (known == null) {
                assertThat(found).isEqualTo(RecentReplies.NONE);
                long number = recent.add(origin.from(), origin.id(), nanos);
                requests.put(origin, new Added(number, nanos));
                unanswered.add(number);
            } else {
                assertThat(found).isEqualTo(known.number());
                assertThat(recent.reply(found)).isEqualTo(replies.get(found));
            }
        }

        /** Any request may be answered, also one that was forgotten long ago. */
        void answerOne(SplittableRandom random) {
            if (!unanswered.isEmpty()) {
                long number = unanswered.remove(random.nextInt(unanswered.size()));
                PeerReply reply = new PeerReply.Stored(number, new Epoch(1));
                recent.answered(number, reply);
                replies.put(number, reply);
            }
        }

        void forgetOldest() {
            if (!requests.isEmpty()) {
                assertThat(recent.oldestNanos())
                        .isEqualTo(requests.pollFirstEntry().getValue().nanos());
                recent.forgetOldest();
            }
        }
    }

    @Test
    void findsJustWhatIsNotForgottenWithItsOwnReplyWhileItGrowsAndWrapsAround() {
        Property.forAll(
                30,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    int most = random.nextInt(1, IDS);
                    Both both = new Both();
                    for (int step = 0; step < STEPS; step++) {
                        NodeId from = new NodeId("n" + random.nextInt(2));
                        both.receive(new Origin(from, seed + random.nextInt(IDS)), step);
                        if (random.nextBoolean()) {
                            both.answerOne(random);
                        }
                        if (both.requests.size() > most || random.nextInt(8) == 0) {
                            both.forgetOldest();
                        }
                        assertThat(both.recent.size()).isEqualTo(both.requests.size());
                    }
                });
    }
}
