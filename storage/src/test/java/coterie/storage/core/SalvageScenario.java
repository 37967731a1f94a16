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
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.PendingRepairChange;
import coterie.storage.RegisterRowProbe;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.ChecksumBlock;
import coterie.storage.core.tables.ShardState;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.Scan;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;

/** A shard with rows in each table, and the ways to corrupt it and to check its salvage. */
abstract class SalvageScenario {

    static final List<ShardTable> INDEXED = List.of(RECORDS, REGISTERS, HINTS);
    static final List<PartitionId> ALL = PARTITIONER.all();
    static final PartitionId FIRST = ALL.getFirst();
    static final NodeId TARGET = new NodeId("n2");
    static final long EXPIRY_MILLIS = 99_000;
    static final long SALVAGE_MILLIS = 5_000;

    /** It lies between other keys of its partition, so its gap affects no other partition. */
    static final Key KEY = keysOf(FIRST).get(1);

    final SimulatedHarness harness = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);
    final EngineProbe probe = new EngineProbe(harness);
    final Set<ShardTable> brokenTrees = EnumSet.noneOf(ShardTable.class);
    final List<Map.Entry<byte[], byte[]>> strayRows = new ArrayList<>();
    boolean mayLackLastTransaction;
    boolean hasChecksums = true;
    boolean keepsOutdatedRows;
    SimulatedDisk older;
    SimulatedDisk intact;
    SimulatedDisk damaged;
    SimulatedDisk salvaged;
    Salvage.Result result;

    static List<Key> keysOf(PartitionId partition) {
        return IntStream.range(0, 100)
                .mapToObj(number -> EngineProbe.key("k" + number))
                .filter(key -> PARTITIONER.of(key).equals(partition))
                .limit(3)
                .sorted(Scan.ORDER)
                .toList();
    }

    static PendingRepair missedHint(PartitionId partition, int peer) {
        return new PendingRepair(
                partition, new NodeId("n" + peer), PendingRepair.Reason.MISSED_HINT);
    }

    @BeforeEach
    void fillEachTableAndOverwriteOneKey() {
        List<PendingRepair> repairs =
                ALL.stream()
                        .flatMap(partition ->
                                Stream.of(1, 2, 3).map(peer -> missedHint(partition, peer)))
                        .toList();
        harness.engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(repairs), () -> {});
        ALL.forEach(partition -> keysOf(partition).forEach(key -> write(key, "old")));
        harness.runUntil(harness.engine()::hasAllChecksums);
        shutDown();
        older = intact;
        harness.start();
        write(KEY, "new");
        shutDown();
    }

    /** Writes a record, a hint and a register. */
    void write(Key key, String text) {
        byte[] bytes = RegisterRowProbe.bytes(text);
        StoredRecord record =
                probe.store(
                        key,
                        new CoordinatedWrite(
                                null,
                                new Content("a/b", bytes, EXPIRY_MILLIS),
                                1,
                                3,
                                EngineProbe.LIMITS));
        harness.engine()
                .update(
                        new Slot.Hint(TARGET, key),
                        new StoreHint(record.toReplicated(), true),
                        _ -> {});
        new RegisterRowProbe(harness)
                .update(
                        PARTITIONER.of(key),
                        rows -> {
                            rows.putPartitionRow(bytes);
                            rows.put(key, bytes, true);
                            rows.moveExpiry(key, Value.NEVER, EXPIRY_MILLIS);
                            return text;
                        });
    }

    void shutDown() {
        harness.shutDown();
        intact = harness.disk().copy();
        damaged = intact.copy();
    }

    /** Leaves the latest writes only in the damaged disk's log, but in the intact disk's tables. */
    void crash() {
        damaged = harness.disk().copy();
        harness.crash();
        intact = harness.disk().copy();
    }

    void salvage() throws IOException {
        DamagedTables tables =
                new DamagedTables() {
                    @Override
                    public boolean forEachRow(
                            ShardTable table, BiConsumer<byte[], byte[]> visitor) {
                        damaged.table(table)
                                .forEach(
                                        (key, value) -> visitor.accept(key.clone(), value.clone()));
                        return !brokenTrees.contains(table);
                    }

                    @Override
                    public boolean mayLackLastTransaction() {
                        return mayLackLastTransaction;
                    }

                    @Override
                    public void forEachStrayRow(BiConsumer<byte[], byte[]> visitor) {
                        strayRows.forEach(row -> visitor.accept(row.getKey(), row.getValue()));
                    }
                };
        salvaged = new SimulatedDisk();
        salvaged.revertLog(damaged);
        salvaged.revertLogMark(damaged);
        StorageSettings settings = StorageSettings.defaults(1);
        var shard =
                new Salvage.Shard(
                        PARTITIONER,
                        ALL,
                        settings,
                        hasChecksums,
                        _ -> EXPIRY_MILLIS,
                        SALVAGE_MILLIS,
                        new SplittableRandom(1),
                        keepsOutdatedRows);
        result =
                Salvage.run(
                        shard,
                        tables,
                        salvaged.open(settings),
                        new SimulatedDisk().open(settings).tables());
    }

    static byte[] rowKey(ShardTable table) {
        return table == HINTS
                ? RowKeys.hint(new Slot.Hint(TARGET, KEY))
                : KeyCodec.recordKey(FIRST, KEY);
    }

    static ShardTable indexOf(ShardTable table) {
        return switch (table) {
            case RECORDS -> ShardTable.LISTING;
            case REGISTERS -> ShardTable.REGISTER_LISTING;
            default -> ShardTable.HINT_ORDER;
        };
    }

    void loseRowAndIndex(ShardTable table, byte[] key) {
        damaged.loseRow(table, key);
        damaged.table(indexOf(table)).clear();
    }

    void loseChecksums(ShardTable table) {
        damaged.loseRow(CHECKSUMS, ChecksumBlock.rowKey(table, null));
    }

    void flipValue(ShardTable table, byte[] key) {
        byte[] value = damaged.table(table).get(key).clone();
        value[value.length - 1] ^= 1;
        damaged.table(table).put(key, value);
    }

    void restoreTables(SimulatedDisk from) {
        Stream.of(ShardTable.values()).forEach(table -> damaged.revertTable(table, from));
    }

    static List<String> rows(SimulatedDisk disk, ShardTable table) {
        HexFormat hex = HexFormat.of();
        return disk.table(table).entrySet().stream()
                .map(row -> hex.formatHex(row.getKey()) + "=" + hex.formatHex(row.getValue()))
                .toList();
    }

    static ShardState state(SimulatedDisk disk) throws MalformedException {
        return ShardState.decode(ByteBuffer.wrap(disk.table(SHARD).firstEntry().getValue()));
    }

    List<PartitionId> marked(Function<PartitionId, PendingRepair> marker) {
        return ALL.stream()
                .filter(partition ->
                        salvaged.table(PENDING_REPAIRS)
                                .containsKey(RowKeys.pendingRepair(marker.apply(partition))))
                .toList();
    }

    void assertLosses(
            List<PartitionId> records, List<PartitionId> votes, List<PartitionId> toCompare) {
        assertThat(result.lostRecords()).as("lost records").containsExactlyElementsOf(records);
        assertThat(marked(LossMarker.LOCAL_COPIES::in)).as("loss markers").isEqualTo(records);
        assertThat(result.lostVotes()).as("lost votes").containsExactlyElementsOf(votes);
        assertThat(ALL)
                .as("void partitions")
                .filteredOn(partition ->
                        !salvaged.table(REGISTERS).containsKey(RowKeys.partition(partition)))
                .isEqualTo(votes);
        assertThat(marked(PendingRepair::withUnknownPeer)).as("to compare").isEqualTo(toCompare);
    }

    void assertGap(ShardTable table, List<PartitionId> partitions) {
        switch (table) {
            case RECORDS -> assertLosses(partitions, List.of(), partitions);
            case REGISTERS -> assertLosses(List.of(), partitions, List.of());
            default -> assertLosses(List.of(), List.of(), ALL); // hints are ordered by target
        }
    }

    void assertNothingLost() throws MalformedException {
        assertLosses(List.of(), List.of(), List.of());
        for (ShardTable table : List.of(RECORDS, REGISTERS, HINTS, PENDING_REPAIRS)) {
            assertThat(rows(salvaged, table)).as("%s", table).isEqualTo(rows(intact, table));
        }
        assertThat(state(salvaged).isCleanShutdown()).isTrue();
        assertThat(result.mayBeOutdated()).isFalse();
    }

    void assertEverythingLost() throws MalformedException {
        assertLosses(ALL, ALL, ALL);
        assertThat(result.rows()).isZero();
        assertThat(result.mayBeOutdated()).isTrue();
        assertThat(state(salvaged).mayHaveLostData()).isTrue();
    }

    void assertOnlyCorruptRow(ShardTable table, byte[] key) {
        assertThat(salvaged.table(table).get(key)).isEmpty();
        assertThat(result.corruptRows()).isEqualTo(1);
        assertThat(salvaged.table(indexOf(table))).hasSameSizeAs(intact.table(indexOf(table)));
    }
}
