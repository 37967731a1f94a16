package coterie.storage.core.write;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.PendingRepairChange;
import coterie.storage.core.Engine;
import coterie.storage.core.SimulatedHarness;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.tables.Tables;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.SiblingLimits;
import coterie.storage.version.Content;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the pacing of a flush that starts because the memtable has reached its age limit. */
class FlushPacingTest {
    private static final int KEYS = 20 * Flusher.PACED_CHUNK_ROWS;
    private static final long MEMTABLE_BYTES = 16 << 20;
    private static final long MAX_AGE_NANOS = FlushTrigger.AGE_STEP_NANOS;
    private static final SiblingLimits LARGE_VALUE_LIMITS = new SiblingLimits(1, 1 << 20);

    private final SimulatedHarness shard =
            new SimulatedHarness(
                    new EngineHarness.Bounds(KEYS, 1L << 30, 0),
                    Durability.SYNC,
                    MEMTABLE_BYTES,
                    1);
    private int durableCount;
    private long flushStartNanos;

    private void write(String prefix, int keys, int valueBytes) {
        durableCount = 0;
        Content value = new Content("a/b", new byte[valueBytes]);
        for (int i = 0; i < keys; i++) {
            shard.engine()
                    .update(
                            EngineProbe.key(prefix + i),
                            new CoordinatedWrite(null, value, 0, 3, LARGE_VALUE_LIMITS),
                            _ -> durableCount++);
        }
        shard.runUntil(() -> durableCount == keys);
    }

    @BeforeEach
    void startFlush() {
        write("k", KEYS, 1);
        shard.runUntil(() -> !shard.disk().table(ShardTable.LISTING).isEmpty());
        flushStartNanos = shard.nanos();
    }

    /**
     * Runs until the tables have this many records, and returns the time since the flush started,
     * as a fraction of the age limit.
     */
    private double relativeTimeToFlush(int records) {
        shard.runUntil(() -> shard.disk().table(ShardTable.RECORDS).size() >= records);
        return (double) (shard.nanos() - flushStartNanos) / MAX_AGE_NANOS;
    }

    @Test
    void chunksAreSpreadEvenlyOverHalfTheAgeLimit() {
        assertThat(relativeTimeToFlush(1)).isBetween(.23, .27);
        assertThat(relativeTimeToFlush(KEYS / 2)).isBetween(.35, .39);
        assertThat(relativeTimeToFlush(KEYS)).isBetween(.47, .5);
    }

    @Test
    void flushFinishesOnceTheNextMemtableIsHalfFull() {
        write("large", 16, (int) MEMTABLE_BYTES / 32);

        assertThat(relativeTimeToFlush(KEYS)).isLessThan(.02);
    }

    @Test
    void flushUsesSmallChunksAfterALargeTransactionRunsOutOfSpace() {
        shard.disk().setMaxTransactionBytes(DiskSpaceGuard.HEADROOM_BYTES);

        write("large", 16, (int) MEMTABLE_BYTES / 32);

        assertThat(relativeTimeToFlush(KEYS)).isLessThan(.05);
        assertThat(shard.disk().oversizedTransactions()).isEqualTo(1);
    }

    @Test
    void chunksAreLimitedInBytesAfterATransactionRunsOutOfSpace() {
        write("large", 16, (int) MEMTABLE_BYTES / 32);
        relativeTimeToFlush(KEYS);
        shard.disk().setMaxTransactionBytes(DiskSpaceGuard.HEADROOM_BYTES);

        shard.shutDown();

        assertThat(shard.disk().table(ShardTable.RECORDS)).hasSize(KEYS + 16);
        assertThat(shard.disk().oversizedTransactions()).isEqualTo(1);
    }

    @Test
    void awaitedFlushIsSplitSoThatItReusesItsFreedPages() {
        write("a", KEYS, 1);
        write("b", KEYS, 1);
        shard.disk()
                .setMaxTransactionBytes(3L * Flusher.UNSPLIT_CHUNK_ROWS * Tables.PAGE_BYTES / 2);

        shard.shutDown();

        assertThat(shard.disk().table(ShardTable.RECORDS)).hasSize(3 * KEYS);
        assertThat(shard.disk().oversizedTransactions()).isZero();
    }

    @Test
    void explicitFlushIsNotPaced() {
        try (Engine.Flush flush = ((Engine) shard.engine()).flush()) {
            assertThat(relativeTimeToFlush(KEYS)).isLessThan(.002);
            shard.runUntil(flush::isDone);
        }
    }

    @Test
    void flushAtShutdownIsNotPaced() {
        shard.shutDown();

        assertThat(relativeTimeToFlush(KEYS)).isLessThan(.002);
    }

    @Test
    void commitWithoutRowChangesIsAlsoFlushed() {
        shard.restart();
        durableCount = 0;
        shard.engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of()),
                        () -> durableCount++);
        shard.runUntil(() -> durableCount == 1);

        try (Engine.Flush flush = ((Engine) shard.engine()).flush()) {
            assertThat(flush.isDone()).isFalse();
            shard.runUntil(flush::isDone);
        }
    }
}
