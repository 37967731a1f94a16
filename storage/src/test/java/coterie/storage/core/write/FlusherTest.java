package coterie.storage.core.write;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.PendingRepairChange;
import coterie.storage.RegisterRowProbe;
import coterie.storage.core.Engine;
import coterie.storage.core.SimulatedHarness;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.Tables;
import coterie.storage.log.CommitLog;
import coterie.storage.log.Segment;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterDigester;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.RemoveDeliveredHint;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateOutcome;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests flushes that take several chunks (transactions), and the commit log's use of disk space.
 */
class FlusherTest {
    private static final int KEYS = 3 * Flusher.PACED_CHUNK_ROWS + 1;
    private static final SiblingLimits LARGE_VALUE_LIMITS = new SiblingLimits(1, 1 << 20);
    private static final Dot DOT = new Dot(new Actor(1, 1), 1);
    private static final Siblings HINT_SIBLINGS =
            Siblings.of(
                    CausalContext.EMPTY.withAllUpTo(DOT),
                    List.of(new Sibling(DOT, 0, new Content("a/b", new byte[1]))));

    private SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);
    private int durableCount;

    private void write(String prefix) {
        durableCount = 0;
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
                            _ -> durableCount++);
        }
        shard.runUntil(() -> durableCount == KEYS);
    }

    private int flushedRecords() {
        return shard.disk().table(ShardTable.RECORDS).size();
    }

    /**
     * Listing rows are flushed first. One of them spills into the first chunk of records, and
     * displaces a record.
     */
    private static int recordsAfterChunks(int chunks) {
        return chunks * Flusher.PACED_CHUNK_ROWS - KEYS % Flusher.PACED_CHUNK_ROWS;
    }

    private void writeAndFlushChunks(int chunks) {
        write("k");
        shard.requestFlush();
        shard.runUntil(() -> flushedRecords() == recordsAfterChunks(chunks));
    }

    @Test
    void crashBetweenChunksLosesNoWrites() {
        Property.forAll(
                40,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    shard =
                            new SimulatedHarness(
                                    EngineHarness.Bounds.GENEROUS, Durability.SYNC, 16 << 20, seed);
                    writeAndFlushChunks(random.nextInt(1, 4));
                    boolean writesDuringFlush = random.nextBoolean();
                    if (writesDuringFlush) {
                        write("later");
                    }

                    shard.crash();

                    assertThat(flushedRecords()).isEqualTo(writesDuringFlush ? 2 * KEYS : KEYS);
                });
    }

    @Test
    void corruptionInjectedDuringAFlushDoesNotAffectRecovery() {
        writeAndFlushChunks(1);

        shard.disk().corrupt(ShardTable.RECORDS, shard.disk().table(ShardTable.RECORDS).firstKey());
        shard.crash();

        assertThat(flushedRecords()).isEqualTo(KEYS);
    }

    @Test
    void overwrittenKeysUseNoExtraMemoryAndFlushTheirLatestRecords() {
        write("k");
        WriteBuffers buffers = ((Engine) shard.engine()).buffers();
        long bytesAfterFirstWrite = buffers.activeBytes();

        write("k");

        assertThat(buffers.activeBytes()).isEqualTo(bytesAfterFirstWrite);
        shard.restart();
        List<RecordLookup> results = new ArrayList<>();
        shard.engine().read(EngineProbe.key("k0"), results::add);
        shard.runUntil(() -> !results.isEmpty());
        assertThat(results.getFirst().siblings().values()).hasSize(2);
    }

    private void putRegister(Key key, String content) {
        RegisterRowProbe probe = new RegisterRowProbe(shard);
        probe.awaitResult(
                probe.send(EngineHarness.PARTITIONER.of(key), RegisterRowProbe.put(key, content)));
    }

    @Test
    void overwrittenRegisterCountsOnceInMemoryButEachTimeInTheLog() {
        Key key = EngineProbe.key("k");
        WriteBuffers buffers = ((Engine) shard.engine()).buffers();
        putRegister(key, "a".repeat(1_000));
        long bytesAfterFirstWrite = buffers.activeBytes();

        putRegister(key, "b".repeat(1_010));
        putRegister(key, "c".repeat(990));

        assertThat(buffers.activeBytes()).isEqualTo(bytesAfterFirstWrite);
        assertThat(buffers.activeWrittenBytes())
                .isGreaterThanOrEqualTo(bytesAfterFirstWrite + 2_000);
        shard.restart();
        assertThat(new RegisterRowProbe(shard).read(key)).endsWith("c".repeat(990));
    }

    @Test
    void oldArenaSpaceStillCountsAfterARegisterGrows() {
        Key key = EngineProbe.key("k");
        WriteBuffers buffers = ((Engine) shard.engine()).buffers();

        putRegister(key, "a".repeat(1_000));
        putRegister(key, "b".repeat(2_000));

        assertThat(buffers.activeBytes()).isGreaterThan(3_000);
    }

    private List<UpdateOutcome> writeHotKey(int times, int valueBytes) {
        Content value = new Content("a/b", new byte[valueBytes]);
        List<UpdateOutcome> outcomes = new ArrayList<>();
        while (outcomes.size() < times) {
            int before = outcomes.size();
            Update write = new CoordinatedWrite(null, value, 0, 3, LARGE_VALUE_LIMITS, true);
            shard.engine().update(EngineProbe.key("hot"), write, outcomes::add);
            shard.runUntil(() -> outcomes.size() > before);
        }
        return outcomes;
    }

    /** Overwrites one key repeatedly, closes the shard, and returns the size of its log. */
    private long logBytesAfterWriting(int times, int valueBytes) throws IOException {
        assertThat(writeHotKey(times, valueBytes))
                .hasOnlyElementsOfType(UpdateOutcome.Durable.class);
        shard.shutDown();
        return logBytes();
    }

    private long logBytes() throws IOException {
        return shard.disk().open(StorageSettings.defaults(1)).log().open().stream()
                .mapToLong(Segment::sizeBytes)
                .sum();
    }

    @Test
    void logKeepsFlushedSegmentsForReuse() throws IOException {
        long memtableBytes = CommitLog.DEFAULT_SPARE_BYTES * 3 / 8;
        EngineHarness.Bounds largeDisk = new EngineHarness.Bounds(64, 1L << 30, 0);
        shard = new SimulatedHarness(largeDisk, Durability.SYNC, memtableBytes, 1);

        assertThat(logBytesAfterWriting(90, 1_000_000))
                .isBetween(3 * memtableBytes, FlushTrigger.LOG_TO_MEMTABLE_RATIO * memtableBytes);
    }

    @Test
    void idleShardDeletesSpareLogSegments() throws IOException {
        shard =
                new SimulatedHarness(
                        new EngineHarness.Bounds(64, 1L << 30, 0),
                        Durability.SYNC,
                        CommitLog.DEFAULT_SPARE_BYTES / 2,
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
    void spareLogSegmentsAreDeletedWhenTheDiskFills() throws IOException {
        EngineHarness.Bounds largeDisk = new EngineHarness.Bounds(64, 1L << 30, 0);
        shard =
                new SimulatedHarness(
                        largeDisk, Durability.SYNC, CommitLog.DEFAULT_SPARE_BYTES / 2, 1);
        assertThat(logBytesAfterWriting(90, 1_000_000)).isGreaterThan(80 << 20);
        shard.start();

        shard.disk().fill(true);

        assertThat(writeHotKey(1, 1_000_000))
                .containsExactly(new UpdateOutcome.Rejected(UpdateOutcome.Cause.FULL));
        shard.disk().clearFaults();
        shard.shutDown();
        assertThat(logBytes()).isLessThan(70 << 20);
    }

    @Test
    void logOfAHotKeyUsesLessThanHalfOfASmallDisk() throws IOException {
        long capacityBytes = 8 << 20;
        shard = new SimulatedHarness(new EngineHarness.Bounds(64, capacityBytes, 0));

        assertThat(logBytesAfterWriting(200, 100_000)).isLessThan(capacityBytes / 2);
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
    void eachSiblingValueIsLoggedOnlyOnce() throws IOException {
        shard = new SimulatedHarness(new EngineHarness.Bounds(64, 1L << 30, 0));
        for (int i = 0; i < 20; i++) {
            addSibling(0, 50_000);
        }

        assertThat(logBytes()).isLessThan(2 * 20 * 50_000);
    }

    /** On each start, the simulated shard also checks that its tables contain all synced data. */
    @Test
    void replayRestoresValuesOmittedFromDeltasAfterACrashAtAnyPoint() {
        Property.forAll(
                40,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    shard =
                            new SimulatedHarness(
                                    EngineHarness.Bounds.GENEROUS, Durability.SYNC, 16 << 10, seed);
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
                        List<RecordLookup> results = new ArrayList<>();
                        shard.engine().read(EngineProbe.key("k" + key), results::add);
                        assertThat(results.getFirst().siblings().sizeBytes())
                                .isEqualTo(300L * siblings[key]);
                    }
                });
    }

    @Test
    void keyCountIsCorrectDuringAFlush() {
        writeAndFlushChunks(2);

        assertThat(shard.engine().statistics().keys()).isEqualTo(KEYS);
    }

    @ParameterizedTest
    @ValueSource(ints = {512 << 10, 5 << 20})
    void writesWaitForASlowFlushOftenAndBriefly(int memtableBytes) {
        shard =
                new SimulatedHarness(
                        new EngineHarness.Bounds(4_096, 1L << 30, 0),
                        Durability.SYNC,
                        memtableBytes,
                        1);
        shard.setNanosPerClockRead(Flusher.MAX_CHUNK_NANOS + 1);
        int groups = memtableBytes / 100 / KEYS;

        int mostFlushedDuringAWait = 0;
        for (int group = 0; group < groups; group++) {
            int before = flushedRecords();
            write(group + "-");
            mostFlushedDuringAWait = Math.max(mostFlushedDuringAWait, flushedRecords() - before);
        }

        assertThat(flushedRecords()).isGreaterThan(groups * KEYS / 4);
        // Twice the rows of a group, each of which also has a row in the listing.
        assertThat(mostFlushedDuringAWait)
                .isLessThanOrEqualTo(4 * KEYS + 2 * Flusher.PACED_CHUNK_ROWS);
        shard.crash();
        assertThat(shard.engine().statistics().keys()).isEqualTo((long) groups * KEYS);
    }

    @Test
    void flushesAreAtomicWhileAFlushHandleIsOpen() {
        writeAndFlushChunks(1);
        try (Engine.Flush flush = ((Engine) shard.engine()).flush()) {
            shard.runUntil(flush::isDone);
            assertThat(flushedRecords()).isEqualTo(KEYS);
            write("later");
            shard.requestFlush();
            shard.runUntil(() -> flushedRecords() > KEYS);
            assertThat(flushedRecords()).isEqualTo(2 * KEYS);
        }
        write("last");
        shard.requestFlush();
        shard.runUntil(() -> flushedRecords() > 2 * KEYS);
        assertThat(flushedRecords()).isEqualTo(2 * KEYS + recordsAfterChunks(1));
    }

    /** A backup opens its view at any moment, so it would copy a part of the flush. */
    @Test
    void slowFlushStaysAtomicWhileAFlushHandleIsOpen() {
        write("k");
        shard.setNanosPerClockRead(Flusher.MAX_CHUNK_NANOS + 1);

        try (Engine.Flush _ = ((Engine) shard.engine()).flush()) {
            shard.runUntil(() -> flushedRecords() > 0);

            assertThat(flushedRecords()).isEqualTo(KEYS);
        }
    }

    @Test
    void losingTheLogDuringAFlushIsDetectedAsDataLoss() throws IOException {
        shard.engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        shard.restart();
        assertThat(shard.engine().mayHaveLostData()).isFalse();
        writeAndFlushChunks(1);

        assertThat(recoveredWithoutLog().mayHaveLostData()).isTrue();
    }

    private ShardState recoveredWithoutLog() throws IOException {
        Engine.Disk disk = shard.disk().open(StorageSettings.defaults(1));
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
                        RegisterDigester.OF_CONTENT,
                        log)
                .recover();
    }

    @Test
    void tombstoneIsFlushedTogetherWithItsPurgeIndexRow() {
        for (int i = 0; i < KEYS; i++) {
            shard.engine()
                    .update(
                            EngineProbe.key("k" + i),
                            new CoordinatedWrite(
                                    null, Tombstone.TOMBSTONE, 0, 3, EngineProbe.LIMITS),
                            _ -> durableCount++);
        }
        shard.runUntil(() -> durableCount == KEYS);
        shard.requestFlush();

        shard.runUntil(() -> flushedRecords() == recordsAfterChunks(1));

        assertThat(shard.disk().table(ShardTable.TOMBSTONES)).hasSize(recordsAfterChunks(1));
    }

    private void updateHints(Function<Key, Update> update) {
        durableCount = 0;
        for (int i = 0; i < KEYS; i++) {
            Key key = EngineProbe.key("k" + i);
            shard.engine()
                    .update(
                            new Slot.Hint(new NodeId("n2"), key),
                            update.apply(key),
                            _ -> durableCount++);
        }
        shard.runUntil(() -> durableCount == KEYS);
        shard.requestFlush();
    }

    private void storeHints() {
        updateHints(_ -> new StoreHint(new ReplicatedRecord(HINT_SIBLINGS, 3), true));
    }

    private int rowCount(ShardTable table) {
        return shard.disk().table(table).size();
    }

    @Test
    void hintsAreFlushedInChunksAfterTheirOrderIndexRows() {
        storeHints();

        shard.runUntil(() -> rowCount(ShardTable.HINTS) > 0);

        assertThat(rowCount(ShardTable.HINT_ORDER)).isEqualTo(KEYS);
        assertThat(rowCount(ShardTable.HINTS)).isLessThanOrEqualTo(Flusher.PACED_CHUNK_ROWS);
    }

    @Test
    void hintsAndRegistersCountTowardsTheRowLimit() {
        putRegister(EngineProbe.key("k"), "v");
        Slot hint = new Slot.Hint(new NodeId("n2"), EngineProbe.key("k"));
        shard.engine()
                .update(
                        hint,
                        new StoreHint(new ReplicatedRecord(HINT_SIBLINGS, 3), true),
                        _ -> durableCount++);
        shard.runUntil(() -> durableCount == 1);

        assertThat(((Engine) shard.engine()).buffers().activeRows()).isEqualTo(2);
    }

    @Test
    void pendingRepairIsFlushedBeforeItsCorruptHintIsRemoved() {
        storeHints();
        shard.restart();
        for (int i = 0; i < KEYS; i++) {
            shard.corruptHint(new NodeId("n2"), EngineProbe.key("k" + i));
        }
        updateHints(key ->
                new RemoveDeliveredHint(
                        new ExpectedVersion(key, VersionDigest.of(key, HINT_SIBLINGS, 3))));

        shard.runUntil(() -> rowCount(ShardTable.HINTS) < KEYS);

        assertThat(rowCount(ShardTable.HINTS)).isPositive();
        assertThat(rowCount(ShardTable.PENDING_REPAIRS)).isPositive();
    }

    @Test
    void hintsAreRemovedInChunksBeforeTheirOrderIndexRows() {
        storeHints();
        shard.restart();
        updateHints(key ->
                new RemoveDeliveredHint(
                        new ExpectedVersion(key, VersionDigest.of(key, HINT_SIBLINGS, 3))));

        shard.runUntil(() -> rowCount(ShardTable.HINT_ORDER) < KEYS);

        assertThat(rowCount(ShardTable.HINTS)).isZero();
        assertThat(rowCount(ShardTable.HINT_ORDER))
                .isGreaterThanOrEqualTo(KEYS - Flusher.PACED_CHUNK_ROWS);
    }

    @Test
    void hintOrderNumbersAreNotReusedWhenTheLogIsLostDuringAFlush() throws IOException {
        storeHints();
        shard.runUntil(() -> rowCount(ShardTable.HINTS) > 0);
        byte[] lastRow = shard.disk().table(ShardTable.HINT_ORDER).lastKey();
        long highestOrder = ByteBuffer.wrap(lastRow).getLong(lastRow.length - Long.BYTES);

        assertThat(recoveredWithoutLog().sequence()).isGreaterThanOrEqualTo(highestOrder);
    }
}
