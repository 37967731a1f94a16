package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.CellProbe;
import coterie.storage.CoordinatedWrite;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.ExpectedVersion;
import coterie.storage.PendingRepairChange;
import coterie.storage.RecordLookup;
import coterie.storage.RemoveDeliveredHint;
import coterie.storage.SharedRecord;
import coterie.storage.SiblingLimits;
import coterie.storage.Slot;
import coterie.storage.StoreHint;
import coterie.storage.Update;
import coterie.storage.UpdateOutcome;
import coterie.storage.log.CommitLog;
import coterie.storage.log.Segment;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.table.ShardTable;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** A drain of several pieces. */
class FlusherTest {
    private static final int KEYS = 3 * Flusher.PIECE_ROWS + 1;
    private static final SiblingLimits LARGE = new SiblingLimits(1, 1 << 20);
    private static final Dot DOT = new Dot(new Actor(1, 1), 1);
    private static final Siblings HINTED =
            Siblings.of(
                    CausalContext.EMPTY.withVector(DOT),
                    List.of(new Sibling(DOT, 0, new Content("a/b", new byte[1]))));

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
        return shard.disk().table(ShardTable.RECORDS).size();
    }

    /** The listing's rows come first, and fill whole pieces but for one row. */
    private static int storedAfter(int pieces) {
        return pieces * Flusher.PIECE_ROWS - KEYS % Flusher.PIECE_ROWS;
    }

    private void drainUpTo(int pieces) {
        write("k");
        shard.drain();
        shard.runUntil(() -> stored() == storedAfter(pieces));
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

        shard.disk().corrupt(ShardTable.RECORDS, shard.disk().table(ShardTable.RECORDS).firstKey());
        shard.crash();

        assertThat(stored()).isEqualTo(KEYS);
    }

    @Test
    void keysThatAreWrittenAgainTakeNoMoreMemoryAndTheirLastRecordsAreStored() {
        write("k");
        WriteBuffers layers = ((Engine) shard.engine()).layers();
        long once = layers.activeBytes();

        write("k");

        assertThat(layers.activeBytes()).isEqualTo(once);
        shard.restart();
        List<RecordLookup> read = new ArrayList<>();
        shard.engine().read(EngineProbe.key("k0"), read::add);
        shard.runUntil(() -> !read.isEmpty());
        assertThat(read.getFirst().siblings().values()).hasSize(2);
    }

    private void putCell(Key key, String content) {
        CellProbe probe = new CellProbe(shard);
        probe.answer(probe.send(EngineHarness.PARTITIONER.of(key), CellProbe.put(key, content)));
    }

    @Test
    void aCellThatIsWrittenAgainCountsOnceInMemoryAndEachTimeForTheLog() {
        Key key = EngineProbe.key("k");
        WriteBuffers layers = ((Engine) shard.engine()).layers();
        putCell(key, "a".repeat(1_000));
        long once = layers.activeBytes();

        putCell(key, "b".repeat(1_010));
        putCell(key, "c".repeat(990));

        assertThat(layers.activeBytes()).isEqualTo(once);
        assertThat(layers.activeWrittenBytes()).isGreaterThanOrEqualTo(once + 2_000);
        shard.restart();
        assertThat(new CellProbe(shard).read(key)).endsWith("c".repeat(990));
    }

    @Test
    void theRoomThatACellHasOutgrownGoesOnCounting() {
        Key key = EngineProbe.key("k");
        WriteBuffers layers = ((Engine) shard.engine()).layers();

        putCell(key, "a".repeat(1_000));
        putCell(key, "b".repeat(2_000));

        assertThat(layers.activeBytes()).isGreaterThan(3_000);
    }

    private List<UpdateOutcome> writeHotKey(int times, int valueBytes) {
        Content value = new Content("a/b", new byte[valueBytes]);
        List<UpdateOutcome> outcomes = new ArrayList<>();
        while (outcomes.size() < times) {
            int before = outcomes.size();
            Update write = new CoordinatedWrite(null, value, 0, 3, LARGE, true);
            shard.engine().update(EngineProbe.key("hot"), write, outcomes::add);
            shard.runUntil(() -> outcomes.size() > before);
        }
        return outcomes;
    }

    /** Writes one key again and again, closes the shard, and tells what its log takes then. */
    private long logBytesAfterWriting(int times, int valueBytes) throws IOException {
        assertThat(writeHotKey(times, valueBytes))
                .hasOnlyElementsOfType(UpdateOutcome.Durable.class);
        shard.shut();
        return logBytes();
    }

    private long logBytes() throws IOException {
        return shard.disk().opened(StorageSettings.defaults(1)).log().open().stream()
                .mapToLong(Segment::bytes)
                .sum();
    }

    @Test
    void theLogKeepsTheRoomOfALongBatchForTheNext() throws IOException {
        long overlayBytes = CommitLog.USUAL_SPARE_BYTES * 3 / 8;
        EngineHarness.Bounds roomy = new EngineHarness.Bounds(64, 1L << 30, 0);
        shard = new SimulatedHarness(roomy, Durability.SYNC, overlayBytes, 1);

        assertThat(logBytesAfterWriting(90, 1_000_000))
                .isBetween(3 * overlayBytes, FlushTrigger.LOG_FACTOR * overlayBytes);
    }

    @Test
    void anIdleShardGivesItsSpareLogBack() throws IOException {
        shard =
                new SimulatedHarness(
                        new EngineHarness.Bounds(64, 1L << 30, 0),
                        Durability.SYNC,
                        CommitLog.USUAL_SPARE_BYTES / 2,
                        1);
        writeHotKey(60, 1_000_000);
        long busyBytes = logBytes();

        while (shard.step()) {
            assertThat(shard.nanos() >= FlushTrigger.IDLE_NANOS || logBytes() == busyBytes)
                    .isTrue();
        }

        assertThat(busyBytes).isGreaterThan(50 << 20);
        assertThat(logBytes()).isLessThan(CommitLog.IDLE_SPARE_BYTES + (5 << 20));
    }

    @Test
    void aDiskThatFillsLaterGetsThatRoomBack() throws IOException {
        EngineHarness.Bounds roomy = new EngineHarness.Bounds(64, 1L << 30, 0);
        shard = new SimulatedHarness(roomy, Durability.SYNC, CommitLog.USUAL_SPARE_BYTES / 2, 1);
        assertThat(logBytesAfterWriting(90, 1_000_000)).isGreaterThan(80 << 20);
        shard.start();

        shard.disk().fill(true);

        assertThat(writeHotKey(1, 1_000_000))
                .containsExactly(new UpdateOutcome.Rejected(UpdateOutcome.Cause.FULL));
        shard.disk().mend();
        shard.shut();
        assertThat(logBytes()).isLessThan(70 << 20);
    }

    @Test
    void theLogOfAHotKeyTakesNoMoreThanAPartOfLittleRoom() throws IOException {
        long roomBytes = 8 << 20;
        shard = new SimulatedHarness(new EngineHarness.Bounds(64, roomBytes, 0));

        assertThat(logBytesAfterWriting(200, 100_000)).isLessThan(roomBytes / 2);
    }

    private void addSibling(int key, int valueBytes) {
        List<UpdateOutcome> outcomes = new ArrayList<>();
        Update write =
                new CoordinatedWrite(
                        null,
                        new Content("a/b", new byte[valueBytes]),
                        0,
                        3,
                        new SiblingLimits(100, 10 << 20));
        shard.engine().update(EngineProbe.key("k" + key), write, outcomes::add);
        shard.runUntil(() -> !outcomes.isEmpty());
        assertThat(outcomes).hasOnlyElementsOfType(UpdateOutcome.Durable.class);
    }

    @Test
    void theLogTakesEachSiblingOnce() throws IOException {
        shard = new SimulatedHarness(new EngineHarness.Bounds(64, 1L << 30, 0));
        for (int i = 0; i < 20; i++) {
            addSibling(0, 50_000);
        }

        assertThat(logBytes()).isLessThan(2 * 20 * 50_000);
    }

    /** Each start of a simulated shard compares its tables with all that was synced. */
    @Test
    void aCrashAtAnyPointOfAFlushRestoresTheOmittedValues() {
        Property.forAll(
                40,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    shard =
                            new SimulatedHarness(
                                    EngineHarness.Bounds.WIDE, Durability.SYNC, 16 << 10, seed);
                    int[] siblings = new int[6];
                    for (int i = 0; i < 80; i++) {
                        int key = random.nextInt(siblings.length);
                        addSibling(key, 300);
                        siblings[key]++;
                        if (random.nextInt(10) == 0) {
                            shard.crash();
                        }
                    }
                    shard.crash();
                    for (int key = 0; key < siblings.length; key++) {
                        List<RecordLookup> read = new ArrayList<>();
                        shard.engine().read(EngineProbe.key("k" + key), read::add);
                        assertThat(read.getFirst().siblings().sizeBytes())
                                .isEqualTo(300L * siblings[key]);
                    }
                });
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
        assertThat(stored()).isEqualTo(2 * KEYS + storedAfter(1));
    }

    @Test
    void aLogThatEndsBeforeWhatADrainHadBegunWithIsDamaged() throws IOException {
        shard.engine().change(new PendingRepairChange.AcknowledgeStart(List.of()), () -> {});
        shard.restart();
        assertThat(shard.engine().startedEmpty()).isFalse();
        drainUpTo(1);

        assertThat(recoveredWithoutLog().startedEmpty()).isTrue();
    }

    private ShardState recoveredWithoutLog() throws IOException {
        Engine.Disk disk = shard.disk().opened(StorageSettings.defaults(1));
        for (Segment segment : disk.log().open()) {
            segment.delete();
        }
        System.Logger log = System.getLogger("test");
        return new CommitLogReplay(
                        new Tables(disk.tables(), log),
                        CommitLog.open(disk.log()),
                        disk.space(),
                        EngineHarness.PARTITIONER,
                        1 << 20,
                        new KeyedHash(1),
                        log)
                .recover();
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

        shard.runUntil(() -> stored() == storedAfter(1));

        assertThat(shard.disk().table(ShardTable.TOMBSTONES)).hasSize(storedAfter(1));
    }

    private void updateHints(Function<Key, Update> update) {
        durable = 0;
        for (int i = 0; i < KEYS; i++) {
            Key key = EngineProbe.key("k" + i);
            shard.engine()
                    .update(
                            new Slot.Hint(new NodeId("n2"), key),
                            update.apply(key),
                            _ -> durable++);
        }
        shard.runUntil(() -> durable == KEYS);
        shard.drain();
    }

    private void keepHints() {
        updateHints(_ -> new StoreHint(new SharedRecord(HINTED, 3), true));
    }

    private int rowsOf(ShardTable table) {
        return shard.disk().table(table).size();
    }

    @Test
    void hintsReachTheTablesInPiecesAndNeverBeforeTheirOrder() {
        keepHints();

        shard.runUntil(() -> rowsOf(ShardTable.HINTS) > 0);

        assertThat(rowsOf(ShardTable.HINT_ORDER)).isEqualTo(KEYS);
        assertThat(rowsOf(ShardTable.HINTS)).isLessThanOrEqualTo(Flusher.PIECE_ROWS);
    }

    @Test
    void hintsAndCellsCountTowardsTheRowsOfABatch() {
        putCell(EngineProbe.key("k"), "v");
        Slot hint = new Slot.Hint(new NodeId("n2"), EngineProbe.key("k"));
        shard.engine()
                .update(hint, new StoreHint(new SharedRecord(HINTED, 3), true), _ -> durable++);
        shard.runUntil(() -> durable == 1);

        assertThat(((Engine) shard.engine()).layers().activeRows()).isEqualTo(2);
    }

    @Test
    void noDamagedHintLeavesTheTablesBeforeAComparisonIsOwedForIt() {
        keepHints();
        shard.restart();
        for (int i = 0; i < KEYS; i++) {
            shard.damageHint(new NodeId("n2"), EngineProbe.key("k" + i));
        }
        updateHints(key ->
                new RemoveDeliveredHint(
                        new ExpectedVersion(key, VersionDigest.of(key, HINTED, 3))));

        shard.runUntil(() -> rowsOf(ShardTable.HINTS) < KEYS);

        assertThat(rowsOf(ShardTable.HINTS)).isPositive();
        assertThat(rowsOf(ShardTable.OWED)).isPositive();
    }

    @Test
    void hintsLeaveTheTablesInPiecesAndNeverAfterTheirOrder() {
        keepHints();
        shard.restart();
        updateHints(key ->
                new RemoveDeliveredHint(
                        new ExpectedVersion(key, VersionDigest.of(key, HINTED, 3))));

        shard.runUntil(() -> rowsOf(ShardTable.HINT_ORDER) < KEYS);

        assertThat(rowsOf(ShardTable.HINTS)).isZero();
        assertThat(rowsOf(ShardTable.HINT_ORDER)).isGreaterThanOrEqualTo(KEYS - Flusher.PIECE_ROWS);
    }

    @Test
    void noNumberOfAHintIsGivenAgainWhereTheLogIsLostAndAPieceIsNot() throws IOException {
        keepHints();
        shard.runUntil(() -> rowsOf(ShardTable.HINTS) > 0);
        byte[] lastRow = shard.disk().table(ShardTable.HINT_ORDER).lastKey();
        long greatest = ByteBuffer.wrap(lastRow).getLong(lastRow.length - Long.BYTES);

        assertThat(recoveredWithoutLog().sequence()).isGreaterThanOrEqualTo(greatest);
    }
}
