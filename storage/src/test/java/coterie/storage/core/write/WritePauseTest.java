package coterie.storage.core.write;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.RegisterRowProbe;
import coterie.storage.core.Engine;
import coterie.storage.core.ShardCopy;
import coterie.storage.core.ShardCopyReader;
import coterie.storage.core.SimulatedHarness;
import coterie.storage.core.memtable.ShardSnapshot;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreWriteAsHint;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class WritePauseTest {
    private static final long LIMIT_NANOS = 400_000_000;
    private static final Key KEY = EngineProbe.key("k");

    private SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);
    private final List<ShardSnapshot> snapshots = new ArrayList<>();
    private final List<Long> completedAtNanos = new ArrayList<>();

    private WritePause pause() {
        snapshots.clear();
        WritePause pause = ((Engine) shard.engine()).pauseWrites(LIMIT_NANOS, snapshots::add);
        shard.runUntil(() -> !snapshots.isEmpty());
        return pause;
    }

    private void sendWriteAndRegisterUpdate() {
        shard.engine()
                .update(
                        KEY,
                        EngineProbe.write(null, "v"),
                        _ -> completedAtNanos.add(shard.nanos()));
        var _ =
                new RegisterRowProbe(shard)
                        .send(
                                EngineHarness.PARTITIONER.of(KEY),
                                _ -> completedAtNanos.add(shard.nanos()));
    }

    @Test
    void noUpdateIsTakenUntilThePauseEndsByItself() {
        long deadlineNanos = shard.nanos() + LIMIT_NANOS;
        WritePause pause = pause();

        sendWriteAndRegisterUpdate();
        shard.runUntil(() -> completedAtNanos.size() == 2);

        assertThat(completedAtNanos)
                .allMatch(nanos -> nanos >= deadlineNanos && nanos < deadlineNanos + 10_000_000);
        assertThat(pause.resume()).as("still paused").isFalse();
    }

    @Test
    void resumingEndsThePauseAtOnceAndSucceedsOnlyOnce() {
        WritePause pause = pause();
        sendWriteAndRegisterUpdate();

        assertThat(pause.resume()).isTrue();

        shard.runUntil(() -> completedAtNanos.size() == 2);
        assertThat(completedAtNanos).allMatch(nanos -> nanos < LIMIT_NANOS);
        assertThat(pause.resume()).isFalse();
    }

    @Test
    void pauseThatIsResumedBeforeItBeginsTakesNoSnapshot() {
        WritePause pause = ((Engine) shard.engine()).pauseWrites(LIMIT_NANOS, snapshots::add);

        assertThat(pause.resume()).isFalse();

        sendWriteAndRegisterUpdate();
        shard.runUntil(() -> completedAtNanos.size() == 2);
        assertThat(snapshots).isEmpty();
    }

    @Test
    void writeThatWasAcknowledgedBeforeItsSyncIsInTheSnapshot() {
        shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS, Durability.ASYNC);
        var _ = new EngineProbe(shard).store(KEY, EngineProbe.write(null, "v"));

        var _ = pause();

        assertThat(rowsOf(snapshots.getFirst(), shard.disk()))
                .anyMatch(row -> row.startsWith("RECORDS"));
    }

    /** The small memtable makes most pauses meet a flush, and later writes hit the same rows. */
    @ParameterizedTest
    @EnumSource
    void snapshotHasExactlyTheRowsThatACrashDuringThePauseWouldLeave(Durability durability) {
        Property.forAll(
                100,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    long memtableBytes = random.nextBoolean() ? 12_000 : 1 << 20;
                    shard =
                            new SimulatedHarness(
                                    EngineHarness.Bounds.GENEROUS, durability, memtableBytes, seed);
                    runRandomSteps(random);
                    WritePause pause = pause();
                    List<String> expected = recoverableRows();
                    SimulatedDisk view = shard.disk().copy();

                    assertThat(pause.resume()).isTrue();
                    runRandomSteps(random);

                    assertThat(rowsOf(snapshots.getFirst(), view)).isEqualTo(expected);
                });
    }

    private void runRandomSteps(SplittableRandom random) {
        for (int step = random.nextInt(200); step > 0; step--) {
            Key key = EngineProbe.key("k" + random.nextInt(12));
            byte[] bytes = new byte[random.nextBoolean() ? 8 : 1_500];
            random.nextBytes(bytes);
            Content value = new Content("a/b", bytes, random.nextBoolean() ? Value.NEVER : step);
            CoordinatedWrite write =
                    new CoordinatedWrite(null, value, step, 3, EngineProbe.LIMITS, step % 3 > 0);
            switch (random.nextInt(12)) {
                case 0 -> shard.requestFlush();
                case 1, 2, 3 -> shard.engine().update(key, write, _ -> {});
                case 4 -> shard.engine().update(key, EngineProbe.delete(), _ -> {});
                case 5 -> drop(key);
                case 6 ->
                        shard.engine()
                                .update(
                                        new Slot.Hint(new NodeId("n2"), key),
                                        new StoreWriteAsHint(write),
                                        _ -> {});
                case 7 -> {
                    var _ =
                            new RegisterRowProbe(shard)
                                    .send(
                                            EngineHarness.PARTITIONER.of(key),
                                            random.nextBoolean()
                                                    ? RegisterRowProbe.put(key, "r" + step)
                                                    : RegisterRowProbe.remove(key));
                }
                default -> {
                    for (int i = random.nextInt(6); i > 0 && shard.step(); i--) {}
                }
            }
        }
    }

    private void drop(Key key) {
        shard.engine()
                .read(
                        key,
                        lookup -> {
                            if (lookup instanceof RecordLookup.Found found) {
                                ExpectedVersion version = ExpectedVersion.of(key, found.record());
                                shard.engine().update(key, new DropRecord(version), _ -> {});
                            }
                        });
    }

    private List<String> recoverableRows() {
        List<String> rows = new ArrayList<>();
        for (ShardTable table : EnumSet.complementOf(EnumSet.of(ShardTable.TREES))) {
            if (table == ShardTable.SHARD) {
                rows.add("commit " + shard.engine().lastCommitNumber());
            } else {
                shard.disk()
                        .recoverableRows(table)
                        .forEach((key, value) -> rows.add(describe(table, key, value)));
            }
        }
        return rows;
    }

    private static List<String> rowsOf(ShardSnapshot snapshot, SimulatedDisk disk) {
        SortedTables tables = disk.open(StorageSettings.defaults(1)).tables();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        List<String> rows = new ArrayList<>();
        try {
            ShardCopy.write(snapshot, tables.view(SortedTables.Reader.BACKGROUND), out);
            ShardCopyReader in = new ShardCopyReader(new ByteArrayInputStream(out.toByteArray()));
            while (in.next()) {
                byte[] value = in.value();
                rows.add(
                        in.table() == ShardTable.SHARD
                                ? "commit " + ByteBuffer.wrap(value).getLong(22)
                                : describe(in.table(), in.key(), value));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return rows;
    }

    private static String describe(ShardTable table, byte[] key, byte[] value) {
        return table + " " + HexFormat.of().formatHex(key) + " " + Arrays.hashCode(value);
    }
}
