package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.CoordinatedWrite;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.PendingRepairChange;
import coterie.storage.SiblingLimits;
import coterie.storage.table.ShardTable;
import coterie.storage.version.Content;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the pieces of a batch go that has come of age. */
class DrainPaceTest {
    private static final int KEYS = 20 * Flusher.PIECE_ROWS;
    private static final long MEMORY_BYTES = 16 << 20;
    private static final long AGE_NANOS = FlushTrigger.AGE_STEP_NANOS;
    private static final SiblingLimits LARGE = new SiblingLimits(1, 1 << 20);

    private final SimulatedHarness shard =
            new SimulatedHarness(
                    new EngineHarness.Bounds(KEYS, 1L << 30, 0), Durability.SYNC, MEMORY_BYTES, 1);
    private int durable;
    private long begunNanos;

    private void write(String prefix, int keys, int valueBytes) {
        durable = 0;
        Content value = new Content("a/b", new byte[valueBytes]);
        for (int i = 0; i < keys; i++) {
            shard.engine()
                    .update(
                            EngineProbe.key(prefix + i),
                            new CoordinatedWrite(null, value, 0, 3, LARGE),
                            _ -> durable++);
        }
        shard.runUntil(() -> durable == keys);
    }

    @BeforeEach
    void beginABatch() {
        write("k", KEYS, 1);
        shard.runUntil(() -> !shard.disk().table(ShardTable.LISTING).isEmpty());
        begunNanos = shard.nanos();
    }

    /** The share of the greatest age that passes until the tables have so many records. */
    private double ageUntil(int records) {
        shard.runUntil(() -> shard.disk().table(ShardTable.RECORDS).size() >= records);
        return (double) (shard.nanos() - begunNanos) / AGE_NANOS;
    }

    @Test
    void theyAreSpreadEvenlyOverHalfOfTheNextBatchsAge() {
        assertThat(ageUntil(1)).isBetween(.23, .27);
        assertThat(ageUntil(KEYS / 2)).isBetween(.35, .39);
        assertThat(ageUntil(KEYS)).isBetween(.47, .5);
    }

    @Test
    void theyHaveAllGoneOnceTheNextBatchIsHalfFull() {
        write("large", 16, (int) MEMORY_BYTES / 32);

        assertThat(ageUntil(KEYS)).isLessThan(.02);
    }

    @Test
    void whereTheDiskHasNoRoomForAllAtOnceTheyGoOneByOne() {
        shard.disk().limitTransactions(DiskSpaceGuard.HEADROOM_BYTES);

        write("large", 16, (int) MEMORY_BYTES / 32);

        assertThat(ageUntil(KEYS)).isLessThan(.05);
        assertThat(shard.disk().tooLarge()).isEqualTo(1);
    }

    @Test
    void onSuchADiskAPieceOfLargeValuesHasFewOfThem() {
        write("large", 16, (int) MEMORY_BYTES / 32);
        ageUntil(KEYS);
        shard.disk().limitTransactions(DiskSpaceGuard.HEADROOM_BYTES);

        shard.shut();

        assertThat(shard.disk().table(ShardTable.RECORDS)).hasSize(KEYS + 16);
        assertThat(shard.disk().tooLarge()).isEqualTo(1);
    }

    @Test
    void nobodyWhoWaitsForThemWaitsForARest() {
        try (Engine.Flush flush = ((Engine) shard.engine()).flush()) {
            assertThat(ageUntil(KEYS)).isLessThan(.002);
            shard.runUntil(flush::isDone);
        }
    }

    @Test
    void norDoesAShutdown() {
        shard.shut();

        assertThat(ageUntil(KEYS)).isLessThan(.002);
    }

    @Test
    void aGroupThatChangedNoRowIsTakenOverToo() {
        shard.restart();
        durable = 0;
        shard.engine().change(new PendingRepairChange.AcknowledgeStart(List.of()), () -> durable++);
        shard.runUntil(() -> durable == 1);

        try (Engine.Flush flush = ((Engine) shard.engine()).flush()) {
            assertThat(flush.isDone()).isFalse();
            shard.runUntil(flush::isDone);
        }
    }
}
