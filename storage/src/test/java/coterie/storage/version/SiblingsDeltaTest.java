package coterie.storage.version;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SiblingsDeltaTest {

    private static final int REPLICAS = 3;

    private static Sibling sibling(int replica, long counter, Value value) {
        return new Sibling(new Dot(new Actor(replica + 1, 1), counter), counter, value);
    }

    private static Content content(long number) {
        byte[] bytes = new byte[SiblingsDelta.MIN_OMITTED_BYTES];
        ByteBuffer.wrap(bytes).putLong(number);
        return new Content("a/b", bytes);
    }

    @Test
    void mergingADeltaEqualsMergingTheRecordUnlessAValueIsMissing() {
        int[] outcomes = new int[2];
        Property.forAll(
                200,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Siblings[] replicas = {Siblings.NONE, Siblings.NONE, Siblings.NONE};
                    for (long counter = 1; counter < 40; counter++) {
                        int at = random.nextInt(REPLICAS);
                        Sibling written =
                                sibling(
                                        at,
                                        counter,
                                        random.nextInt(5) == 0
                                                ? Tombstone.TOMBSTONE
                                                : content(counter));
                        CausalContext seen =
                                random.nextInt(4) == 0
                                        ? replicas[random.nextInt(REPLICAS)].context()
                                        : CausalContext.EMPTY;
                        Siblings whole = replicas[at].write(seen, written);
                        replicas[at] = whole;
                        int to = random.nextInt(REPLICAS);
                        Siblings held = replicas[to];
                        SiblingsDelta delta = SiblingsDelta.of(whole, one -> !one.equals(written));
                        if (delta != null) {
                            Siblings completed = delta.complete(held);
                            boolean lacks =
                                    whole.values().stream()
                                            .anyMatch(one ->
                                                    !one.equals(written)
                                                            && !one.isTombstone()
                                                            && !held.context().covers(one.dot()));
                            assertThat(completed == null).isEqualTo(lacks);
                            assertThat(held.merge(completed == null ? whole : completed))
                                    .isEqualTo(held.merge(whole));
                            assertThat(delta.outline().sizeBytes())
                                    .isEqualTo(written.value().sizeBytes());
                            outcomes[lacks ? 0 : 1]++;
                        }
                        replicas[to] = held.merge(whole);
                    }
                });
        assertThat(outcomes).doesNotContain(0);
    }

    @Test
    void aDotThatWasIssuedTwiceIsNotTakenForTheSameValue() {
        Sibling first = sibling(0, 1, content(1));
        Sibling second = sibling(1, 1, content(2));
        Siblings whole =
                Siblings.NONE.write(CausalContext.EMPTY, first).write(CausalContext.EMPTY, second);
        Siblings held =
                Siblings.NONE.write(CausalContext.EMPTY, new Sibling(first.dot(), 9, content(3)));

        assertThat(SiblingsDelta.of(whole, first::equals).complete(held)).isNull();
    }
}
