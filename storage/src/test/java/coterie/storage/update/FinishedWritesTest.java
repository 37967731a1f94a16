package coterie.storage.update;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.MapReplica;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Attempt;
import coterie.storage.version.Content;
import coterie.storage.version.FinishedWrites;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Value;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * What a plain key remembers of the values that it has replaced: their attempts and their expiry.
 */
class FinishedWritesTest {

    private static final long EXPIRY_MILLIS = Value.MAX_EXPIRY_MILLIS / 2;
    private static final Content JOB = new Content("a/b", new byte[300], EXPIRY_MILLIS);
    private static final Content NEXT = new Content("a/b", new byte[] {2});

    private final MapReplica a = new MapReplica(1);
    private final MapReplica b = new MapReplica(2);

    private static Change attempt(MapReplica replica, Content value, int number) {
        return replica.write(
                value,
                null,
                Observation.NONE,
                new Attempt(7, number).describing(value, false),
                false);
    }

    private static void replace(MapReplica replica, Siblings seen, boolean keepsExpiry) {
        replica.write(NEXT, seen.context(), Observation.of(seen), null, keepsExpiry);
    }

    private static Siblings touched(Siblings siblings) {
        return Objects.requireNonNull(siblings.touched(EXPIRY_MILLIS + 1_000, 0, false));
    }

    @Test
    void resendChangesNothingAfterItsValueWasDeleted() {
        attempt(a, JOB, 1);
        a.deleteAfterReading(a.siblings());
        Siblings deleted = a.siblings();

        assertThat(attempt(a, JOB, 2)).isInstanceOf(Change.Store.class);
        assertThat(a.siblings()).isEqualTo(deleted);
        assertThat(attempt(a, NEXT, 2)).isEqualTo(Change.IdInUse.ID_IN_USE);
    }

    @Test
    void writeThatHasSeenTheFirstAttemptReplacesTheResendToo() {
        attempt(a, JOB, 1);
        Siblings seen = a.siblings();
        attempt(b, JOB, 2);
        a.merge(b.siblings());
        replace(a, seen, false);
        b.merge(a.siblings());

        assertThat(b.siblings().values()).extracting(Sibling::value).containsExactly(NEXT);
    }

    @Test
    void touchSurvivesAConcurrentWriteThatKeepsTheExpiry() {
        a.write(JOB, null);
        Siblings seen = a.siblings();
        b.apply(new Merge.Touch(new ReplicatedRecord(touched(seen), 3)));
        replace(a, seen, true);
        assertThat(a.siblings().nextExpiryMillis()).isEqualTo(EXPIRY_MILLIS);
        Siblings whole = a.siblings().merge(b.siblings());

        a.apply(
                new MergeDelta(
                        Objects.requireNonNull(SiblingsDelta.withTouches(b.siblings(), _ -> true)),
                        3));

        assertThat(a.siblings()).isEqualTo(whole).isEqualTo(b.siblings().merge(whole));
        assertThat(whole.values())
                .extracting(Sibling::value)
                .containsExactly(NEXT.expiringAt(EXPIRY_MILLIS + 1_000));
    }

    @Test
    void touchDoesNotReachAWriteWithAnExpiryOfItsOwn() {
        a.write(JOB, null);
        Siblings seen = a.siblings();
        replace(a, seen, false);
        a.merge(touched(seen));

        assertThat(a.siblings().nextExpiryMillis()).isEqualTo(Value.NEVER);
    }

    @Test
    void writeKeepsTheExpiryOfAValueThatAnotherClientHasDeleted() {
        a.write(JOB, null);
        Siblings seen = a.siblings();
        a.deleteAfterReading(seen);
        replace(a, seen, true);

        assertThat(a.siblings().nextExpiryMillis()).isEqualTo(EXPIRY_MILLIS);
    }

    @Test
    void newFieldsSurviveTheCodec() throws MalformedException {
        attempt(a, JOB, 1);
        Siblings seen = touched(a.siblings());
        a.write(
                NEXT,
                seen.context(),
                Observation.of(seen),
                new Attempt(8, 2).describing(NEXT, true),
                true);
        Output out = new Output();
        VersionCodec.encode(out, a.siblings());
        Observation.of(a.siblings()).encode(out);
        Input in = new Input(out.toBytes());

        assertThat(a.siblings().finished().isEmpty()).isFalse();
        assertThat(VersionCodec.decodeSiblings(in)).isEqualTo(a.siblings());
        assertThat(Observation.decode(in)).isEqualTo(Observation.of(a.siblings()));
    }

    @Test
    void keyReportsTheLatestWriteThatItHasDropped() {
        FinishedWrites finished = FinishedWrites.NONE;
        for (long i = 1; i <= FinishedWrites.MAX_WRITES; i++) {
            finished = finished.plus(List.of(i), 1_000 + i);
        }
        assertThat(finished.hasDroppedAfter(0)).isFalse();

        finished = finished.plus(List.of(0L), 2_000);
        assertThat(finished.hasDroppedAfter(1_000)).isTrue();
        assertThat(finished.hasDroppedAfter(1_001)).isFalse();
        assertThat(
                        finished.plus(List.of(-1L), 2_001 + FinishedWrites.RETENTION_MILLIS)
                                .hasDroppedAfter(1_999))
                .isTrue();
    }

    @Test
    void mergeIsCommutativeAssociativeAndIdempotent() {
        Property.forAll(
                2_000,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    FinishedWrites x = draw(random);
                    FinishedWrites y = draw(random);
                    FinishedWrites z = draw(random);
                    assertThat(x.merge(y)).isEqualTo(y.merge(x)).isEqualTo(x.merge(y).merge(y));
                    assertThat(x.merge(y).merge(z)).isEqualTo(x.merge(y.merge(z)));
                });
    }

    private static FinishedWrites draw(SplittableRandom random) {
        FinishedWrites finished = FinishedWrites.NONE;
        for (int i = random.nextInt(25); i > 0; i--) {
            finished = finished.plus(List.of(random.nextLong(40)), random.nextLong(1, 20) * 10_000);
        }
        return finished;
    }
}
