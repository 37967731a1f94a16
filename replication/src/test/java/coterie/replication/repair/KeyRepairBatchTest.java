package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

/**
 * Tests the limit on concurrent key repairs, whose records share a send queue with client requests.
 */
class KeyRepairBatchTest {

    private static final long REPLY_DELAY_MILLIS = 100;
    private static final int SMALL = 8;
    private static final int LARGE = 1 << 20;

    private final ShardFixture fixture = new ShardFixture(2, 8);

    @Test
    void largeRemoteRecordsLimitConcurrency() {
        assertThat(peakInFlight(fixture.n2(), 24, _ -> LARGE)).isEqualTo(4);
    }

    @Test
    void largeLocalRecordsLimitConcurrency() {
        assertThat(peakInFlight(fixture.n1(), 24, _ -> LARGE)).isEqualTo(4);
    }

    @Test
    void recordsLargerThanTheWindowAreRepairedOneAtATime() {
        assertThat(peakInFlight(fixture.n2(), 3, _ -> 5 * LARGE)).isEqualTo(1);
    }

    @Test
    void smallRecordsBetweenLargeOnesRaiseConcurrencyOnlySlightly() {
        assertThat(peakInFlight(fixture.n2(), 48, i -> i % 2 == 0 ? SMALL : LARGE))
                .isBetween(4L, 6L);
    }

    @Test
    void smallRecordsReachFullConcurrencyAfterALargeOne() {
        assertThat(peakInFlight(fixture.n2(), 300, i -> i == 0 ? LARGE : SMALL)).isEqualTo(64);
    }

    /**
     * Repairs keys that only one node holds, and returns the highest number of repairs in flight.
     */
    private long peakInFlight(
            ShardFixture.FixtureNode holder, int count, IntUnaryOperator sizeByIndex) {
        List<Key> keys = fixture.keysOf(PartitionId.of(0), count);
        for (int i = 0; i < count; i++) {
            Content value = new Content("text/plain", new byte[sizeByIndex.applyAsInt(i)]);
            fixture.store(holder, keys.get(i), ShardFixture.siblingsWithCounter(1, value));
        }
        fixture.delayMessagesFromN2(REPLY_DELAY_MILLIS);
        List<KeyRepairBatch> finished = new ArrayList<>();

        new KeyRepairBatch(fixture.n1().newRepairContext(), ShardFixture.N2, keys, finished::add)
                .start();
        long peak = 0;
        for (int step = 0; step < 200; step++) {
            long requested = fixture.sentBy(ShardFixture.N1, ReplicaRead.class).size();
            peak = Math.max(peak, requested - fixture.count(Event.KEY_REPAIRED));
            fixture.advanceMillis(REPLY_DELAY_MILLIS / 2);
        }

        assertThat(finished).extracting(KeyRepairBatch::repairedCount).containsExactly(count);
        return peak;
    }
}
