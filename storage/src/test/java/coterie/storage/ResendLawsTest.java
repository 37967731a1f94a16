package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.ResendHistory.Fault;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.SeenCounters;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.MapWrite;
import coterie.storage.update.Observation;
import coterie.storage.update.Purge;
import coterie.storage.update.RemovalPolicy;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Update;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Siblings;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A resend cancels its earlier attempts and nothing else, in any order of merges. */
class ResendLawsTest {

    private static final int HISTORIES = 8_000;

    private static void run(int histories, Fault fault) {
        Property.forAll(histories, Gen.longs(), seed -> new ResendHistory(seed, fault).run());
    }

    @Test
    void theFirstHistoriesKeepTheLaws() {
        run(HISTORIES / 20, Fault.NONE);
    }

    @Test
    @Tag("ci")
    @Tag("properties")
    void resendCancelsOnlyItsEarlierAttempts() {
        run(HISTORIES, Fault.NONE);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("ci")
    @Tag("properties")
    void plantedFaultIsDetected(Fault fault) {
        assertThatThrownBy(() -> run(HISTORIES, fault)).isInstanceOf(AssertionError.class);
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
                attempt,
                RemovalPolicy.LOCAL,
                Observation.NONE,
                false);
    }

    @Test
    void resendThatCancelsAMapsOnlyEntryKeepsItsExpiry() {
        MapReplica replica = new MapReplica(1);
        long expiry = MapReplica.NOW_MILLIS + 60_000;
        replica.update(assigning("a", 1_000).expiringAt(expiry));

        sendTwice(replica, assigning("b", 1_000));

        assertThat(MapExpiry.of(replica.siblings().values()).expiresAtMillis()).isEqualTo(expiry);
    }

    @Test
    void resendThatDoesNotGrowAKeyIsAcceptedAboveTheLimits() {
        MapReplica map = new MapReplica(1);
        map.update(assigning("a", 1_000));
        sendTwice(map, assigning("b", 1));

        MapReplica plain = new MapReplica(2);
        Content value = new Content("a/b", new byte[] {1});
        CausalContext seen = ((Change.Store) plain.write(value, null)).clientContext();
        plain.write(value, null);
        for (int number = 1; number <= 2; number++) {
            assertThat(
                            plain.apply(
                                    new CoordinatedWrite(
                                            seen,
                                            value,
                                            0,
                                            3,
                                            new SiblingLimits(1, 100),
                                            false,
                                            CausalContext.EMPTY,
                                            0,
                                            false,
                                            new Attempt(7, number),
                                            RemovalPolicy.LOCAL,
                                            Observation.NONE,
                                            false)))
                    .isInstanceOf(Change.Store.class);
        }
    }

    private static MapUpdate assigning(String text, int maxBytes) {
        return new MapUpdate(
                List.of(MapEntry.register("status", text)), List.of(), List.of(), maxBytes);
    }

    private static void sendTwice(MapReplica replica, MapUpdate update) {
        CausalContext seen = replica.siblings().context();
        long now = MapReplica.NOW_MILLIS;
        for (int number = 1; number <= 2; number++) {
            assertThat(
                            replica.apply(
                                    new MapWrite(
                                            update,
                                            replica.siblings(),
                                            Siblings.NONE,
                                            seen,
                                            SeenCounters.NONE,
                                            now,
                                            3,
                                            now,
                                            now,
                                            MapUpdate.MAX_ENTRIES,
                                            new Attempt(7, number))))
                    .isInstanceOf(Change.Store.class);
        }
    }
}
