package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.HybridClock;
import coterie.storage.update.SiblingLimits;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests last-write-wins writes, and the {@link HybridClock} that timestamps them. */
class LastWriteWinsUpdateTest {

    private static final SiblingLimits ONE_SIBLING_LIMIT = new SiblingLimits(1, 10);
    private static final Value VALUE = new Content("text/plain", new byte[10]);

    /** Concurrent values of three other actors, written at the times 100, 300 and 200. */
    private static final Siblings THREE_SIBLINGS =
            peerWrite(7, 100, VALUE)
                    .merge(peerWrite(8, 300, Tombstone.TOMBSTONE))
                    .merge(peerWrite(9, 200, VALUE));

    private final ReplicaModel dotSource = new ReplicaModel(new SplittableRandom(1));

    private static Siblings peerWrite(long incarnation, long millis, Value value) {
        Dot dot = new Dot(new Actor(incarnation, 1), 1);
        return Siblings.NONE.write(CausalContext.EMPTY, new Sibling(dot, millis, value));
    }

    private Change.Store write(
            Siblings existing, @Nullable CausalContext context, Value value, long minMillis) {
        CoordinatedWrite write =
                new CoordinatedWrite(context, value, minMillis, 3, ONE_SIBLING_LIMIT, true);
        StoredRecord record = new StoredRecord(existing, 3, null, true);
        RecordLookup current =
                existing.values().isEmpty()
                        ? RecordLookup.Missing.MISSING
                        : new RecordLookup.Found(record);
        return (Change.Store) write.apply(current, dotSource);
    }

    @Test
    void writeSupersedesAllLocalSiblingsRegardlessOfClientContext() {
        CausalContext remoteContext = peerWrite(5, 900, VALUE).context();
        for (CausalContext context :
                new @Nullable CausalContext[] {null, CausalContext.EMPTY, remoteContext}) {
            for (Value value : List.of(VALUE, Tombstone.TOMBSTONE)) {
                Siblings after = write(THREE_SIBLINGS, context, value, 0).record().siblings();
                assertThat(after.values()).extracting(Sibling::value).containsExactly(value);
                assertThat(after.context().covers(THREE_SIBLINGS.context())).isTrue();
                assertThat(after.merge(THREE_SIBLINGS)).isEqualTo(after);
                assertThat(context == null || after.context().covers(context)).isTrue();
            }
        }
    }

    @Test
    void returnedContextCoversAllSupersededSiblings() {
        Change.Store store = write(THREE_SIBLINGS, null, VALUE, 0);
        assertThat(store.clientContext()).isEqualTo(store.record().siblings().context());
    }

    @Test
    void timestampExceedsAllSiblingsAndIsAtLeastTheClockTime() {
        assertThat(timestampOfWrite(THREE_SIBLINGS, 0)).isEqualTo(301);
        assertThat(timestampOfWrite(THREE_SIBLINGS, 301)).isEqualTo(301);
        assertThat(timestampOfWrite(THREE_SIBLINGS, 5_000)).isEqualTo(5_000);
        assertThat(timestampOfWrite(Siblings.NONE, -5)).isEqualTo(-5);
        assertThat(timestampOfWrite(peerWrite(7, Long.MAX_VALUE, VALUE), 0))
                .isEqualTo(Long.MAX_VALUE);
    }

    private long timestampOfWrite(Siblings existing, long minMillis) {
        Siblings after = write(existing, null, VALUE, minMillis).record().siblings();
        return after.values().getFirst().writtenAtMillis();
    }

    @Test
    void clockNeverFallsBehindIssuedOrClientTimestamps() {
        HybridClock clock = new HybridClock();
        assertThat(clock.minTimestamp(1_000, null)).isEqualTo(1_000);
        clock.recordIssued(1_000);
        assertThat(clock.minTimestamp(400, null)).isEqualTo(1_000);
        assertThat(clock.minTimestamp(400, 300L)).isEqualTo(1_000);
        assertThat(clock.minTimestamp(400, 1_000L)).isEqualTo(1_001);
        assertThat(clock.minTimestamp(400, 9_000L)).isEqualTo(9_001);
        clock.recordIssued(9_001);
        clock.recordIssued(500);
        assertThat(clock.minTimestamp(2_000, null)).isEqualTo(9_001);
        assertThat(clock.minTimestamp(9_002, null)).isEqualTo(9_002);
        assertThat(clock.minTimestamp(0, Long.MAX_VALUE)).isEqualTo(Long.MAX_VALUE);
    }
}
