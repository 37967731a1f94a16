package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.CoordinatedWrite;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.OwedChange;
import coterie.storage.Slot;
import coterie.storage.log.CommitLog;
import coterie.storage.log.Segment;
import coterie.storage.table.Table;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A drain of several pieces. */
class DrainTest {
    private static final int KEYS = 3 * Drain.PIECE_ROWS + 1;

    private SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.WIDE);
    private int durable;

    private void write(String prefix) {
        durable = 0;
        for (int i = 0; i < KEYS; i++) {
            shard.engine()
                    .update(
                            EngineProbe.key(prefix + i),
                            new CoordinatedWrite(
                                    null,
                                    new Content("a/b", new byte[1]),
                                    0,
                                    3,
                                    EngineProbe.LIMITS),
                            _ -> durable++);
        }
        shard.runUntil(() -> durable == KEYS);
    }

    private int stored() {
        return shard.disk().table(Table.RECORDS).size();
    }

    private void drainUpTo(int pieces) {
        write("k");
        shard.drain();
        shard.runUntil(() -> stored() == pieces * Drain.PIECE_ROWS);
    }

    @Test
    void aCrashBetweenPiecesLosesNothingWhateverWasWrittenMeanwhile() {
        Property.forAll(
                40,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    shard =
                            new SimulatedHarness(
                                    EngineHarness.Bounds.WIDE, Durability.SYNC, 16 << 20, seed);
                    drainUpTo(random.nextInt(1, 4));
                    boolean writesOn = random.nextBoolean();
                    if (writesOn) {
                        write("later");
                    }

                    shard.crash();

                    assertThat(stored()).isEqualTo(writesOn ? 2 * KEYS : KEYS);
                });
    }

    @Test
    void theSimulatedDiskDamagesNoRowThatAStartWouldStoreAgain() {
        drainUpTo(1);

        shard.disk().corrupt(Table.RECORDS, shard.disk().table(Table.RECORDS).firstKey());
        shard.crash();

        assertThat(stored()).isEqualTo(KEYS);
    }

    @Test
    void noRecordIsCountedTwiceMeanwhile() {
        drainUpTo(2);

        assertThat(shard.engine().statistics().keys()).isEqualTo(KEYS);
    }

    @Test
    void aFlushShowsNoPartOfAGroupUntilItIsClosed() {
        drainUpTo(1);
        try (Engine.Flush flush = ((Engine) shard.engine()).flush()) {
            shard.runUntil(flush::isDone);
            assertThat(stored()).isEqualTo(KEYS);
            write("later");
            shard.drain();
            shard.runUntil(() -> stored() > KEYS);
            assertThat(stored()).isEqualTo(2 * KEYS);
        }
        write("last");
        shard.drain();
        shard.runUntil(() -> stored() > 2 * KEYS);
        assertThat(stored()).isEqualTo(2 * KEYS + Drain.PIECE_ROWS);
    }

    @Test
    void aLogThatEndsBeforeWhatADrainHadBegunWithIsDamaged() throws IOException {
        shard.engine().change(new OwedChange.AcknowledgeStart(List.of()), () -> {});
        shard.restart();
        assertThat(shard.engine().startedEmpty()).isFalse();
        drainUpTo(1);
        Engine.Disk disk = shard.disk().opened(StorageSettings.defaults(1));
        for (Segment segment : disk.log().open()) {
            segment.delete();
        }
        System.Logger log = System.getLogger("test");

        ShardState found =
                new Recovery(
                                new Tables(disk.tables(), log),
                                CommitLog.open(disk.log()),
                                disk.space(),
                                EngineHarness.PARTITIONER,
                                log)
                        .recover();

        assertThat(found.startedEmpty()).isTrue();
    }

    @Test
    void aTombstoneReachesTheTablesTogetherWithItsRowForTheCollector() {
        for (int i = 0; i < KEYS; i++) {
            shard.engine()
                    .update(
                            EngineProbe.key("k" + i),
                            new CoordinatedWrite(
                                    null, Tombstone.TOMBSTONE, 0, 3, EngineProbe.LIMITS),
                            _ -> durable++);
        }
        shard.runUntil(() -> durable == KEYS);
        shard.drain();

        shard.runUntil(() -> stored() == Drain.PIECE_ROWS);

        assertThat(shard.disk().table(Table.TOMBSTONES)).hasSize(Drain.PIECE_ROWS);
    }

    @Test
    void hintsReachTheTablesTogetherWithTheirOrder() {
        for (int i = 0; i < KEYS; i++) {
            shard.engine()
                    .update(
                            new Slot.Hint(new NodeId("n2"), EngineProbe.key("k" + i)),
                            new CoordinatedWrite(
                                    null,
                                    new Content("a/b", new byte[1]),
                                    0,
                                    3,
                                    EngineProbe.LIMITS),
                            _ -> {});
        }
        drainUpTo(1);

        shard.runUntil(() -> !shard.disk().table(Table.HINTS).isEmpty());

        assertThat(shard.disk().table(Table.HINT_ORDER)).hasSize(KEYS);
    }
}
