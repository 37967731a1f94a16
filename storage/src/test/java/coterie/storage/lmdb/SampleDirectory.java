package coterie.storage.lmdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.ring.await.Await;
import coterie.storage.PendingRepairChange;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.core.Engine;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.Salvage;
import coterie.storage.core.ShardCopyReader;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterRow;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.ScrubScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Slot;
import coterie.storage.update.Update;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An open data directory with two shards, which are larger than what a start validates. */
final class SampleDirectory {

    static final int SHARDS = 2;

    /** What {@link #readAll} reports for a value that the shard knows to be corrupt. */
    static final String CORRUPT = "corrupt";

    private static final int KEYS = 6_000;
    static final Partitioner PARTITIONER = LmdbTestStore.PARTITIONER;
    private static final NodeId PEER = new NodeId("n2");

    private final DataDirectory directory;
    private final List<Engine> engines = new ArrayList<>();

    SampleDirectory(Path path) throws IOException {
        NodeId self = new NodeId("n1");
        directory =
                DataDirectory.open(
                        path,
                        ClusterId.of(List.of(self), 8),
                        self,
                        StorageSettings.defaults(SHARDS).withReserveBytes(4_096));
        for (int shard = 0; shard < SHARDS; shard++) {
            engines.add(directory.openShard(shard, PARTITIONER, Runnable::run));
        }
        directory.raiseFormat(DirectoryLabel.LATEST_FORMAT);
    }

    Engine engine(int shard) {
        return engines.get(shard);
    }

    private static Key key(int number) {
        return Key.of(
                "b@", ((number % 2 == 0 ? "c" + number % 50 + "/" : "k") + number).getBytes(UTF_8));
    }

    private int shardOf(Key key) {
        return directory.shardMap().shardOf(PARTITIONER.of(key));
    }

    /** Returns null if the shard stops instead of responding. */
    private static <T> @Nullable T await(Engine engine, Consumer<Consumer<T>> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        request.accept(result::complete);
        Await.until("the shard responds or stops", () -> result.isDone() || engine.isStopped());
        return result.getNow(null);
    }

    /** Notes that the data no longer equals the sample, even if the process crashes. */
    void markWritten() throws IOException {
        Files.writeString(directory.path().resolve("written"), "");
    }

    /** Writes, deletes or removes records, and writes registers and hints, for every n-th key. */
    void write(int stride, RandomGenerator random) {
        for (int number = 0; number < KEYS; number += stride) {
            Key key = key(number);
            Engine engine = engine(shardOf(key));
            byte[] value = new byte[random.nextInt(100) == 0 ? 9_000 : random.nextInt(600)];
            random.nextBytes(value);
            Update update =
                    LmdbTestStore.replace(
                            new Content("a/b", value)
                                    .expiringAt(
                                            number % 9 == 0
                                                    ? Value.MAX_EXPIRY_MILLIS
                                                    : Value.NEVER));
            switch (random.nextInt(8)) {
                case 0 -> engine.update(new Slot.Hint(PEER, key), update, _ -> {});
                case 1, 2 ->
                        engine.updateRegisters(
                                PARTITIONER.of(key),
                                RegisterRowUpdate.of(rows -> {
                                    rows.put(key, value, true);
                                    return true;
                                }),
                                RegisterUpdateListener.of(_ -> {}, () -> {}));
                case 3 ->
                        update =
                                readRecord(key) instanceof RecordLookup.Found(var record)
                                        ? new DropRecord(ExpectedVersion.of(key, record))
                                        : LmdbTestStore.delete();
                default -> {}
            }
            engine.update(key, update, _ -> {});
            if (number / stride % 100 == 0) {
                awaitWrites();
            }
        }
        awaitWrites();
    }

    /** Also clears the flag of a new shard, as replication would. */
    private void awaitWrites() {
        for (Engine engine : engines) {
            var _ =
                    await(
                            engine,
                            done ->
                                    engine.updatePendingRepairs(
                                            new PendingRepairChange.AcknowledgeLostWrites(
                                                    List.of()),
                                            () -> done.accept(true)));
        }
    }

    private @Nullable RecordLookup readRecord(Key key) {
        Engine engine = engine(shardOf(key));
        return await(engine, listener -> engine.read(key, listener));
    }

    /**
     * Returns the results of reads, listings and a backup. It omits those that the shard does not
     * serve.
     */
    Map<String, Object> readAll(int shard, boolean isBackupFirst) throws IOException {
        Map<String, Object> results = new HashMap<>();
        Engine engine = engine(shard);
        if (isBackupFirst) {
            readBackup(shard, results);
        }
        for (int number = 0; number < KEYS; number++) {
            Key key = key(number);
            if (shardOf(key) == shard) {
                RecordLookup record =
                        await(engine, listener -> engine.readWithHints(key, listener));
                results.put(
                        "record " + number, record == null || record.verified() ? record : CORRUPT);
                RegisterRow row =
                        await(
                                engine,
                                listener ->
                                        engine.readRegister(
                                                key, (_, keyRow) -> listener.accept(keyRow)));
                results.put(
                        "register " + number,
                        row instanceof RegisterRow.Present(byte[] content)
                                ? ByteBuffer.wrap(content)
                                : row instanceof RegisterRow.Corrupt ? CORRUPT : row);
            }
        }
        for (PartitionId partition : PARTITIONER.all()) {
            Page<byte[], byte[]> page =
                    await(
                            engine,
                            listener ->
                                    engine.scan(
                                            new Listing(partition, "b@", new byte[0], null, KEYS),
                                            listener));
            // A corrupt tombstone is listed, because it may be a value.
            if (page != null && !results.containsValue(CORRUPT)) {
                results.put(
                        "listing " + partition,
                        page.entries().stream().map(ByteBuffer::wrap).toList());
            }
        }
        results.values().removeIf(Objects::isNull);
        return results;
    }

    private void readBackup(int shard, Map<String, Object> results) throws IOException {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (DirectorySnapshot snapshot = directory.prepareSnapshot()) {
            snapshot.flush();
            snapshot.writeShard(shard, backup);
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("corrupt");
            return;
        }
        ShardCopyReader rows = new ShardCopyReader(new ByteArrayInputStream(backup.toByteArray()));
        int count = 0;
        for (; rows.next(); count++) {
            ByteBuffer value = ByteBuffer.wrap(rows.value());
            boolean isCorrupt =
                    EngineInternals.failsOwnChecksum(rows.table(), value)
                            || (rows.table() == ShardTable.HINT_ORDER && !value.hasRemaining());
            if (rows.table() != ShardTable.SHARD) {
                results.put(
                        rows.table() + " " + HexFormat.of().formatHex(rows.key()),
                        isCorrupt ? CORRUPT : value);
            }
        }
        results.put("rows in the backup", count);
    }

    void flush() {
        for (Engine engine : engines) {
            Await.until(
                    "the shard flushes or stops",
                    () -> engine.ensureFlushed(engine.lastCommitNumber()) || engine.isStopped());
        }
    }

    void scrub(int shard) {
        Engine engine = engine(shard);
        for (ShardTable table : ShardTable.CHECKSUMMED) {
            for (byte[] from = new byte[1]; from != null; ) {
                ScrubScan step =
                        new ScrubScan(ScrubScan.Action.CHECK_ROWS, table).continuedAt(from);
                ScrubScan.Result result = await(engine, listener -> engine.scan(step, listener));
                from = result == null ? null : result.next();
            }
        }
    }

    /** The shard must have been found corrupt when it was opened. */
    Salvage.Result salvage(int shard) throws IOException {
        return directory.salvage(shard, PARTITIONER, _ -> Value.NEVER, false, false);
    }

    void kill() throws IOException {
        directory.simulateCrash();
    }

    void shutDown() throws IOException {
        for (Engine engine : engines) {
            CompletableFuture<Boolean> closed = new CompletableFuture<>();
            engine.close(() -> closed.complete(true));
            closed.join();
        }
        directory.close();
    }

    /** Copies a directory, and replaces the target. */
    static Path copy(Path source, Path target) throws IOException {
        NativeCode.deleteRecursively(target);
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, target.resolve(source.relativize(file)));
            }
        }
        return target;
    }
}
