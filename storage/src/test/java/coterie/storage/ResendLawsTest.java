package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.ResendHistory.Fault;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A resend cancels its earlier attempts and nothing else, in any order of merges. */
class ResendLawsTest {

    private static void run(Fault fault) {
        Property.forAll(2_000, Gen.longs(), seed -> new ResendHistory(seed, fault).run());
    }

    @Test
    void resendCancelsOnlyItsEarlierAttempts() {
        run(Fault.NONE);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedFaultIsDetected(Fault fault) {
        assertThatThrownBy(() -> run(fault)).isInstanceOf(AssertionError.class);
    }

    /** On each replica, a late first attempt drops the other write's expired resend. */
    @Test
    void recordThatCancellationsLeaveWithoutSiblingsIsPurged() {
        MapReplica first = new MapReplica(1);
        MapReplica second = new MapReplica(2);
        first.apply(expiredWrite(new Attempt(7, 2)));
        first.apply(expiredWrite(new Attempt(8, 1)));
        second.apply(expiredWrite(new Attempt(8, 2)));
        second.apply(expiredWrite(new Attempt(7, 1)));

        first.merge(second.siblings());

        StoredRecord record = ((RecordLookup.Found) first.current).record();
        assertThat(record.siblings().values()).isEmpty();
        assertThat(first.apply(new Purge(ExpectedVersion.of(EngineProbe.key("k"), record))))
                .isEqualTo(Change.Remove.REMOVE);
    }

    private static Update expiredWrite(Attempt attempt) {
        return new CoordinatedWrite(
                null,
                new Content("a/b", new byte[] {1}, 5),
                0,
                3,
                new SiblingLimits(4, 100),
                false,
                CausalContext.EMPTY,
                10,
                false,
                attempt);
    }
}
