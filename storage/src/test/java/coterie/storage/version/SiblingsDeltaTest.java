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
                        int sender = random.nextInt(REPLICAS);
                        Sibling written =
                                sibling(
                                        sender,
                                        counter,
                                        random.nextInt(5) == 0
                                                ? Tombstone.TOMBSTONE
                                                : content(counter));
                        CausalContext context =
                                random.nextInt(4) == 0
                                        ? replicas[random.nextInt(REPLICAS)].context()
                                        : CausalContext.EMPTY;
                        Siblings sent = replicas[sender].write(context, written);
                        replicas[sender] = sent;
                        int receiver = random.nextInt(REPLICAS);
                        Siblings receiverSiblings = replicas[receiver];
                        SiblingsDelta delta =
                                SiblingsDelta.of(sent, sibling -> !sibling.equals(written));
                        if (delta != null) {
                            Siblings completed = delta.fillInOmittedValues(receiverSiblings);
                            boolean lacksValue =
                                    sent.values().stream()
                                            .anyMatch(sibling ->
                                                    !sibling.equals(written)
                                                            && !sibling.isTombstone()
                                                            && !receiverSiblings
                                                                    .context()
                                                                    .covers(sibling.dot()));
                            assertThat(completed == null).isEqualTo(lacksValue);
                            assertThat(receiverSiblings.merge(completed == null ? sent : completed))
                                    .isEqualTo(receiverSiblings.merge(sent));
                            assertThat(delta.partialSiblings().sizeBytes())
                                    .isEqualTo(written.value().sizeBytes());
                            outcomes[lacksValue ? 0 : 1]++;
                        }
                        replicas[receiver] = receiverSiblings.merge(sent);
                    }
                });
        assertThat(outcomes).doesNotContain(0);
    }

    @Test
    void touchIsCompletedFromTheReceiversValues() {
        Siblings stored =
                Siblings.NONE
                        .write(CausalContext.EMPTY, sibling(0, 1, content(1)))
                        .write(CausalContext.EMPTY, sibling(1, 1, content(2)));
        Siblings touched = stored.touched(5_000, 1_000, false);
        SiblingsDelta delta = SiblingsDelta.withTouches(touched, _ -> true);

        assertThat(delta.partialSiblings().sizeBytes()).isZero();
        assertThat(delta.fillInOmittedValues(stored)).isEqualTo(touched).isNotEqualTo(stored);
        assertThat(delta.fillInOmittedValues(Siblings.NONE)).isNull();
        assertThat(SiblingsDelta.of(touched, _ -> true)).isNull();
    }

    @Test
    void deltaIsNotCompletedFromDifferentWriteWithSameDot() {
        Sibling first = sibling(0, 1, content(1));
        Sibling second = sibling(1, 1, content(2));
        Siblings sent =
                Siblings.NONE.write(CausalContext.EMPTY, first).write(CausalContext.EMPTY, second);
        Siblings receiverSiblings =
                Siblings.NONE.write(CausalContext.EMPTY, new Sibling(first.dot(), 9, content(3)));

        assertThat(SiblingsDelta.of(sent, first::equals).fillInOmittedValues(receiverSiblings))
                .isNull();
    }
}
