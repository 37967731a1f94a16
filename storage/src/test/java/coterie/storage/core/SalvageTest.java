package coterie.storage.core;

import static coterie.storage.EngineHarness.PARTITIONER;
import static coterie.storage.scan.ShardTable.CHECKSUMS;
import static coterie.storage.scan.ShardTable.HINTS;
import static coterie.storage.scan.ShardTable.PENDING_REPAIRS;
import static coterie.storage.scan.ShardTable.RECORDS;
import static coterie.storage.scan.ShardTable.REGISTERS;
import static coterie.storage.scan.ShardTable.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.storage.ChangeIndexStep;
import coterie.storage.EngineProbe;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.tables.ChecksumBlock;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.Tables;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.row.LossMarker;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.Stamp;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import coterie.storage.table.SideTableTransaction;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Merge;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a salvage keeps, marks as corrupt and reports as lost, for each table. */
class SalvageTest extends SalvageScenario {

    @Test
    void intactTablesAreCopiedUnderANewIncarnation() throws Exception {
        salvage();

        assertNothingLost();
        assertThat(salvaged.table(CHECKSUMS)).isNotEmpty();
        assertThat(state(salvaged).mayHaveLostData()).isFalse();
        assertThat(state(salvaged).commitNumber()).isEqualTo(state(intact).commitNumber());
        assertThat(state(salvaged).sequence()).isEqualTo(state(intact).sequence());
        assertThat(state(salvaged).incarnation()).isNotEqualTo(state(intact).incarnation());
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "LISTING",
                "REGISTER_LISTING",
                "HINT_ORDER",
                "TOMBSTONES",
                "EXPIRIES",
                "FOLDS"
            })
    void lostIndexIsRebuilt(ShardTable index) throws Exception {
        harness.start();
        probe.store(EngineProbe.key("deleted"), EngineProbe.delete());
        Siblings totals = Siblings.NONE;
        for (int actor = 1; actor <= CounterFolding.MAX_UNFOLDED_TOTALS + 1; actor++) {
            Content total = MapEntry.counter("n", "id" + actor, 1).toContent();
            totals =
                    totals.write(
                            CausalContext.EMPTY,
                            new Sibling(new Dot(new Actor(actor, 1), 1), 1, total));
        }
        probe.store(EngineProbe.key("map"), new Merge(new ReplicatedRecord(totals, 3), false));
        shutDown();
        damaged.table(index).clear();
        salvage();

        assertNothingLost();
        assertThat(salvaged.table(index).keySet())
                .isNotEmpty()
                .containsExactlyElementsOf(intact.table(index).keySet());
    }

    @Test
    void salvagedTombstoneNeedsANewPurgeProof() throws Exception {
        harness.start();
        StoredRecord tombstone = probe.store(KEY, EngineProbe.delete());
        shutDown();
        salvage();

        assertThat(salvaged.table(ShardTable.TOMBSTONES).values())
                .containsExactly(
                        SideTableTransaction.purgeRow(
                                tombstone, state(salvaged).commitNumber(), SALVAGE_MILLIS));
    }

    @Test
    void replayLeavesNoPartOfAChangeIndex() throws Exception {
        harness.start();
        harness.engine()
                .buildChangeIndex(
                        new ChangeIndexStep("b", 1, _ -> new Stamp(1, 1, 1)),
                        RegisterUpdateListener.of(_ -> {}, () -> {}));
        write(KEY, "logged");
        crash();
        salvage();

        assertThat(intact.table(ShardTable.CHANGES)).isNotEmpty();
        assertThat(salvaged.table(ShardTable.CHANGES)).isEmpty();
    }

    @ParameterizedTest
    @FieldSource("INDEXED")
    void outdatedRowBecomesCorruptEvenWithoutItsIndex(ShardTable table) throws Exception {
        damaged.table(table).put(rowKey(table), older.table(table).get(rowKey(table)));
        salvage();
        assertOnlyCorruptRow(table, rowKey(table));

        damaged.table(indexOf(table)).clear();
        salvage();
        assertOnlyCorruptRow(table, rowKey(table));
        assertLosses(List.of(), List.of(), List.of());
    }

    @ParameterizedTest
    @FieldSource("INDEXED")
    void rowWithAFlippedKeyIsNamedByItsIndexEvenWithoutChecksums(ShardTable table)
            throws Exception {
        damaged.flipKey(table, rowKey(table));
        salvage();
        assertOnlyCorruptRow(table, rowKey(table));
        assertLosses(List.of(), List.of(), List.of());

        loseChecksums(table);
        salvage();
        assertThat(salvaged.table(table).get(rowKey(table))).isEmpty();
    }

    @ParameterizedTest
    @FieldSource("INDEXED")
    void rowThatNothingNamesLeavesAGap(ShardTable table) throws Exception {
        loseRowAndIndex(table, rowKey(table));
        salvage();

        assertGap(table, List.of(FIRST));
        assertThat(marked(LossMarker.SINGLE_COPIES::in)).isEmpty();
    }

    @ParameterizedTest
    @FieldSource("INDEXED")
    void lostLastRowLeavesAGap(ShardTable table) throws Exception {
        loseRowAndIndex(table, damaged.table(table).lastKey());
        salvage();

        assertGap(table, List.of(ALL.getLast()));
    }

    @Test
    void gapMayHaveHeldOnlyCopiesIfTheShardHasAny() throws Exception {
        harness.start();
        probe.store(
                EngineProbe.key("single"),
                new CoordinatedWrite(null, Tombstone.TOMBSTONE, 1, 1, EngineProbe.LIMITS));
        shutDown();
        loseRowAndIndex(RECORDS, rowKey(RECORDS));
        salvage();

        assertThat(marked(LossMarker.SINGLE_COPIES::in)).containsExactly(FIRST);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "mark", "tables"})
    void onlyAMarkAndCurrentTablesRuleOutOnlyCopiesInAGap(String lost) throws Exception {
        switch (lost) {
            case "mark" -> damaged.revertLogMark(new SimulatedDisk());
            case "tables" -> restoreTables(older);
            default -> {}
        }
        loseRowAndIndex(RECORDS, rowKey(RECORDS));
        salvage();

        assertThat(result.lostRecords()).contains(FIRST);
        assertThat(marked(LossMarker.UNKNOWN_COPIES::in))
                .isEqualTo(lost.equals("nothing") ? List.of() : List.copyOf(result.lostRecords()));
    }

    @ParameterizedTest
    @FieldSource("INDEXED")
    void rowThatTheChecksumsDoNotListIsDropped(ShardTable table) throws Exception {
        harness.start();
        write(EngineProbe.key("unlisted"), "v");
        harness.shutDown();
        damaged.table(table).putAll(harness.disk().table(table));
        damaged.table(table).putAll(intact.table(table));
        salvage();
        assertNothingLost();

        damaged.revertTable(table, intact);
        damaged.revertTable(indexOf(table), harness.disk());
        damaged.loseRow(table, rowKey(table));
        salvage();
        assertOnlyCorruptRow(table, rowKey(table));
    }

    @ParameterizedTest
    @FieldSource("INDEXED")
    void rowsWithoutChecksumsAreKeptIfValidButNotTrusted(ShardTable table) throws Exception {
        loseChecksums(table);
        flipValue(table, rowKey(table));
        salvage();

        assertOnlyCorruptRow(table, rowKey(table));
        assertGap(table == REGISTERS ? REGISTERS : HINTS, ALL);
    }

    @ParameterizedTest
    @FieldSource("INDEXED")
    void onlyAnIntactIndexContradictsRowsWithoutChecksums(ShardTable table) throws Exception {
        loseChecksums(table);
        damaged.table(indexOf(table)).clear();
        salvage();
        assertThat(salvaged.table(table).get(rowKey(table))).isEmpty();

        brokenTrees.add(indexOf(table));
        salvage();
        assertThat(salvaged.table(table).get(rowKey(table)))
                .isEqualTo(intact.table(table).get(rowKey(table)));
    }

    @ParameterizedTest
    @CsvSource({"RECORDS, RECORDS", "LISTING, LISTING", "RECORDS, LISTING"})
    void recordsWithoutChecksumsAreLostOnlyIfBothTreesAreBroken(ShardTable one, ShardTable other)
            throws Exception {
        loseChecksums(RECORDS);
        brokenTrees.addAll(List.of(one, other));
        salvage();

        assertLosses(one == other ? List.of() : ALL, List.of(), ALL);
    }

    private void fillSeveralChecksumBlocks() {
        harness.start();
        for (int number = 0; number < 3 * ChecksumBlock.MAX_ENTRIES; number++) {
            harness.engine()
                    .update(
                            EngineProbe.key("more" + number),
                            EngineProbe.write(null, "v"),
                            _ -> {});
        }
        shutDown();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lostChecksumBlockAffectsOnlyItsOwnRange(boolean leavesGarbage) throws Exception {
        fillSeveralChecksumBlocks();
        byte[] block = damaged.table(CHECKSUMS).pollFirstEntry().getKey();
        if (leavesGarbage) {
            damaged.table(CHECKSUMS).put(block, new byte[] {1, 2, 3});
        }
        salvage();

        assertLosses(List.of(), List.of(), List.of(FIRST));
        assertThat(rows(salvaged, RECORDS)).isEqualTo(rows(intact, RECORDS));
    }

    @Test
    void gapAtTheEndOfAChecksumBlockEndsWithThatBlock() throws Exception {
        fillSeveralChecksumBlocks();
        Map.Entry<byte[], byte[]> block = damaged.table(CHECKSUMS).firstEntry();
        loseRowAndIndex(
                RECORDS,
                ChecksumBlock.decode(RECORDS, block.getKey(), ByteBuffer.wrap(block.getValue()))
                        .last());
        salvage();

        assertGap(RECORDS, List.of(FIRST));
    }

    @Test
    void checksumsThatAreStillPendingProveNothing() throws Exception {
        ChecksumBlock pending = ChecksumBlock.pending(RECORDS, 1, new byte[0]);
        damaged.table(CHECKSUMS).put(pending.rowKey(), pending.encode());
        salvage();

        assertLosses(List.of(), List.of(), ALL);
        assertThat(rows(salvaged, RECORDS)).isEqualTo(rows(intact, RECORDS));
    }

    @Test
    void flippedBitInAChecksumBlockIsCorrected() throws Exception {
        flipValue(CHECKSUMS, ChecksumBlock.rowKey(RECORDS, null));
        damaged.flipKey(CHECKSUMS, ChecksumBlock.rowKey(REGISTERS, null));
        salvage();

        assertNothingLost();
    }

    @Test
    void rowsWithImpossibleKeysAreDropped() throws Exception {
        byte[] misplaced = KeyCodec.recordKey(ALL.getLast(), KEY);
        for (ShardTable table : INDEXED) {
            loseChecksums(table);
            for (byte[] key : List.of(new byte[0], new byte[] {0, 9}, new byte[3], misplaced)) {
                Stream.of(table, indexOf(table), CHECKSUMS)
                        .forEach(each -> damaged.table(each).put(key, new byte[1]));
            }
        }
        damaged.table(RECORDS).put(RowKeys.partition(FIRST), new byte[1]);
        Key invented = EngineProbe.key("invented");
        damaged.table(ShardTable.LISTING)
                .put(RowKeys.listing(PARTITIONER.of(invented), "b", invented.bytes()), new byte[0]);
        damaged.table(ShardTable.REGISTER_LISTING)
                .put(
                        RowKeys.listing(
                                ALL.get(1 - PARTITIONER.of(invented).value()),
                                "b",
                                invented.bytes()),
                        new byte[0]);
        loseChecksums(ShardTable.REGISTER_LISTING);
        salvage();

        assertThat(result.corruptRows()).isZero();
    }

    @ParameterizedTest
    @FieldSource("INDEXED")
    void strayRowIsUsedOnlyIfCurrentChecksumsVerifyIt(ShardTable table) throws Exception {
        damaged.loseRow(table, rowKey(table));
        strayRows.addAll(intact.table(table).entrySet());
        strayRows.addAll(older.table(table).entrySet());
        salvage();
        assertNothingLost();

        brokenTrees.add(CHECKSUMS);
        salvage();
        assertOnlyCorruptRow(table, rowKey(table));

        brokenTrees.clear();
        loseChecksums(SHARD);
        salvage();
        assertOnlyCorruptRow(table, rowKey(table));
    }

    @Test
    void strayPartitionRowKeepsItsVotes() throws Exception {
        damaged.loseRow(REGISTERS, RowKeys.partition(ALL.getLast()));
        strayRows.addAll(intact.table(REGISTERS).entrySet());
        salvage();

        assertNothingLost();
    }

    @Test
    void lostPartitionRowBecomesCorruptAndSparesThePreviousPartition() throws Exception {
        damaged.loseRow(REGISTERS, RowKeys.partition(ALL.getLast()));
        salvage();

        assertOnlyCorruptRow(REGISTERS, RowKeys.partition(ALL.getLast()));
        assertLosses(List.of(), List.of(), List.of());
    }

    @Test
    void neitherTheReplayNorTheNextSalvageRestoresAVoidPartition() throws Exception {
        harness.start();
        write(keysOf(FIRST).getFirst(), "logged");
        crash();
        loseRowAndIndex(REGISTERS, rowKey(REGISTERS));
        salvage();

        assertGap(REGISTERS, List.of(FIRST));

        damaged = salvaged.copy();
        flipValue(REGISTERS, damaged.table(REGISTERS).lastKey());
        salvage();
        assertThat(salvaged.table(REGISTERS).get(RowKeys.partition(FIRST))).isNull();
    }

    @Test
    void corruptOrLostPendingRepairBecomesAComparisonWithAllReplicas() throws Exception {
        byte[] key = RowKeys.pendingRepair(missedHint(FIRST, 2));
        flipValue(PENDING_REPAIRS, key);
        salvage();
        assertLosses(List.of(), List.of(), List.of(FIRST));
        assertThat(salvaged.table(PENDING_REPAIRS).get(key)).isNull();

        damaged.loseRow(PENDING_REPAIRS, key);
        salvage();
        assertLosses(List.of(), List.of(), List.of(FIRST));

        loseChecksums(PENDING_REPAIRS);
        salvage();
        assertLosses(List.of(), List.of(), ALL);
    }

    @Test
    void pendingRepairThatTheChecksumsDoNotListBecomesAComparison() throws Exception {
        damaged.table(PENDING_REPAIRS)
                .put(RowKeys.pendingRepair(missedHint(FIRST, 4)), RowKeys.encodeLong(1));
        salvage();

        assertLosses(List.of(), List.of(), List.of(FIRST));
    }

    @Test
    void tablesThatHaveGoneBackGiveNothingWithOrWithoutTheirState() throws Exception {
        restoreTables(older);
        salvage();
        assertEverythingLost();
        assertThat(state(salvaged).commitNumber()).isEqualTo(state(intact).commitNumber());

        mayLackLastTransaction = true;
        salvage();
        assertEverythingLost();

        mayLackLastTransaction = false;
        damaged.table(SHARD).clear();
        salvage();
        assertEverythingLost();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anExportMayKeepTablesThatHaveGoneBack(boolean isLogLost) throws Exception {
        harness.start();
        probe.store(EngineProbe.key("logged"), EngineProbe.write(null, "v"));
        crash();
        restoreTables(older);
        if (isLogLost) {
            damaged.revertLog(new SimulatedDisk());
        }
        keepsOutdatedRows = true;
        salvage();

        assertThat(result.mayBeOutdated()).isTrue();
        INDEXED.forEach(table -> assertThat(rows(salvaged, table)).containsAll(rows(older, table)));
        assertThat(salvaged.table(RECORDS))
                .hasSize(older.table(RECORDS).size() + (isLogLost ? 0 : 1));
    }

    @Test
    void logIsReplayedEvenIfTheTablesGiveNothing() throws Exception {
        harness.start();
        probe.store(EngineProbe.key("logged"), EngineProbe.write(null, "v"));
        crash();
        restoreTables(older);
        salvage();

        assertLosses(ALL, ALL, ALL);
        assertThat(result.rows()).isEqualTo(1);
    }

    @Test
    void currentTreesOverruleAnOldStateUnlessItIsVerified() throws Exception {
        damaged.revertTable(SHARD, older);
        salvage();
        assertNothingLost();
        assertThat(state(salvaged).mayHaveLostData()).isTrue();

        byte[] block = ChecksumBlock.rowKey(SHARD, null);
        damaged.table(CHECKSUMS).put(block, older.table(CHECKSUMS).get(block));
        salvage();
        assertEverythingLost();
    }

    @ParameterizedTest
    @ValueSource(strings = {"checksums of the trees", "mark", "last transaction"})
    void treesCannotDateTablesThatAlsoLack(String evidence) throws Exception {
        damaged.table(SHARD).clear();
        switch (evidence) {
            case "mark" -> damaged.revertLogMark(new SimulatedDisk());
            case "last transaction" -> mayLackLastTransaction = true;
            default -> loseChecksums(ShardTable.TREES);
        }
        salvage();

        assertEverythingLost();
    }

    @Test
    void hiddenStartCostsNothing() throws Exception {
        SimulatedDisk beforeStart = intact;
        harness.start();
        write(KEY, "logged");
        crash();
        restoreTables(beforeStart);
        mayLackLastTransaction = true;
        salvage();

        assertNothingLost();
        assertThat(state(salvaged).mayHaveLostData()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void hiddenFlushIsRepeatedFromALogWithoutAGap(int entries) throws Exception {
        harness.start();
        SimulatedDisk beforeFlush = harness.disk().copy();
        keysOf(FIRST).subList(0, entries).forEach(key -> probe.store(key, EngineProbe.delete()));
        harness.requestFlush();
        while (harness.step()) {
            // The flush completes, and the log releases its entries.
        }
        crash();
        restoreTables(beforeFlush);
        salvage();
        assertEverythingLost();

        mayLackLastTransaction = true;
        salvage();
        assertNothingLost();

        ShardState stored = state(damaged);
        ShardState beforeGap =
                new ShardState(0, 0, false, stored.commitNumber() - 1, false, stored.runId());
        damaged.table(SHARD).put(Tables.STATE_KEY, beforeGap.encode());
        salvage();
        assertEverythingLost();
    }

    /** Peers would take a lower number for a rollback of the whole node. */
    @Test
    void commitNumberSurvivesALostLog() throws Exception {
        harness.start();
        SimulatedDisk beforeWrites = harness.disk().copy();
        for (int i = 0; i < 10; i++) {
            probe.store(KEY, EngineProbe.delete());
        }
        long commit = harness.engine().lastCommitNumber();
        crash();
        damaged.revertLog(beforeWrites);

        salvage();

        assertThat(state(salvaged).mayHaveLostData()).isTrue();
        assertThat(state(salvaged).commitNumber()).isGreaterThanOrEqualTo(commit);
    }

    @Test
    void startedFlushRevealsThatTheLogHasLostEntries() throws Exception {
        harness.start();
        damaged = harness.disk().copy();
        damaged.table(SHARD)
                .put(
                        Tables.PARTIAL_FLUSH_KEY,
                        RowKeys.encodeLong(state(damaged).commitNumber() + 1));
        salvage();

        assertThat(state(salvaged).mayHaveLostData()).isTrue();
        assertThat(marked(LossMarker.LOCAL_COPIES::in)).isEqualTo(ALL);
    }

    @Test
    void olderFormatKeepsItsUnlistedRegistersAndGainsNoChecksums() throws Exception {
        Key unlisted = Key.of(Key.INTERNAL_BUCKET_PREFIX + "b", new byte[1]);
        byte[] key = KeyCodec.recordKey(PARTITIONER.of(unlisted), unlisted);
        damaged.table(REGISTERS).put(key, damaged.table(REGISTERS).get(rowKey(REGISTERS)));
        damaged.disableChecksums();
        hasChecksums = false;
        salvage();

        assertThat(salvaged.table(REGISTERS).get(key)).isNotEmpty();
        assertThat(salvaged.table(CHECKSUMS)).isEmpty();
    }
}
