package coterie.storage.lmdb;

import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.core.Engine;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.HintScan;
import coterie.storage.scan.Scan;
import coterie.storage.update.Change;
import coterie.storage.update.CommitStep;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Merge;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreWriteAsHint;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The main class of a child process that the test kills. It prints the contents of its directory,
 * and then writes indefinitely. For each write it prints the context before submitting it ({@code
 * supersedes}), the dot once it is assigned ({@code issued}), and the acknowledgement ({@code
 * durable}).
 *
 * <p>Lines: {@code incarnation SHARD ID SEQUENCE}, {@code record KEY SIBLINGS}, {@code hint KEY
 * SIBLINGS}, {@code ready}, then {@code supersedes KEY CONTEXT}, {@code issued KEY DOT}, {@code
 * durable SHARD COMMITS KEY DOT}. Siblings, contexts and dots are hex-encoded.
 */
final class CrashingWriter {

    private static final NodeId HINT_TARGET = new NodeId("n2");
    private static final int KEYS = 40;
    private static final int CONCURRENT_WRITES = 16;

    /** Small enough to cause a flush to LMDB every few commits. */
    private static final long MEMTABLE_BYTES = 50_000;

    private final Engine engine;
    private final int shard;
    private final List<Key> keys;
    private final Random random;
    private final Actor remoteActor;
    private final Set<Key> keysBeingMerged = new HashSet<>();
    private long remoteCounter;

    private CrashingWriter(Engine engine, int shard, List<Key> keys, Random random) {
        this.engine = engine;
        this.shard = shard;
        this.keys = keys;
        this.random = random;
        this.remoteActor = new Actor(random.nextLong(), 1);
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        Random random = new Random(Long.parseLong(args[1]));
        StorageSettings settings =
                StorageSettings.defaults(2)
                        .withReserveBytes(0)
                        .withMemtableBytes(MEMTABLE_BYTES)
                        .withDurability(Durability.valueOf(args[2]), Duration.ofMillis(20));
        NodeId node = new NodeId("n1");
        ClusterId cluster = ClusterId.of(List.of(node), LmdbTestStore.PARTITIONER.partitions());
        DataDirectory directory = DataDirectory.open(Path.of(args[0]), cluster, node, settings);
        List<Runnable> startTasks = new ArrayList<>();
        for (int shard = 0; shard < 2; shard++) {
            ExecutorService mailbox = Executors.newSingleThreadExecutor();
            Engine engine = directory.openShard(shard, LmdbTestStore.PARTITIONER, mailbox::execute);
            print(
                    "incarnation "
                            + shard
                            + " "
                            + Long.toHexString(engine.incarnation())
                            + " "
                            + EngineInternals.lastDotCounter(engine));
            List<Key> keys = new ArrayList<>();
            for (int i = 0; i < KEYS; i++) {
                Key key = LmdbTestStore.key("k" + i);
                if (directory.shardMap().shardOf(LmdbTestStore.PARTITIONER.of(key)) == shard) {
                    keys.add(key);
                }
            }
            for (PartitionId partition : LmdbTestStore.PARTITIONER.all()) {
                printRecords(engine, partition);
            }
            printHints(engine);
            CrashingWriter writer =
                    new CrashingWriter(engine, shard, keys, new Random(random.nextLong()));
            startTasks.add(() -> mailbox.execute(writer::start));
        }
        print("ready");
        startTasks.forEach(Runnable::run);
        if (Boolean.parseBoolean(args[3])) {
            compactForever(directory.compactor());
        }
        new CountDownLatch(1).await();
    }

    private static void compactForever(Compactor compactor) {
        while (compactor.status().failure() == null) {
            compactor.start();
            LockSupport.parkNanos(1_000_000);
        }
        print("failed " + compactor.status().failure());
    }

    private static void printRecords(Engine engine, PartitionId partition)
            throws InterruptedException {
        CountDownLatch printed = new CountDownLatch(1);
        engine.scan(
                new Scan(partition, null, Integer.MAX_VALUE, Long.MAX_VALUE),
                page -> {
                    page.entries()
                            .forEach(entry ->
                                    print(
                                            "record "
                                                    + entry.key()
                                                    + " "
                                                    + hex(entry.lookup().siblings())));
                    printed.countDown();
                });
        printed.await();
    }

    private static void printHints(Engine engine) throws InterruptedException {
        CountDownLatch printed = new CountDownLatch(1);
        engine.scan(
                new HintScan(HINT_TARGET, 0, Integer.MAX_VALUE, Long.MAX_VALUE),
                page -> {
                    for (HintScan.Entry entry : page.entries()) {
                        Siblings siblings = entry.hint().record().siblings();
                        print("hint " + entry.key() + " " + hex(siblings));
                    }
                    printed.countDown();
                });
        printed.await();
    }

    /** Whether every coordinated write of the key also stores a hint. */
    static boolean isHinted(String key) {
        return key.charAt(key.length() - 1) % 2 == 0;
    }

    private static CoordinatedWrite coordinatedWrite(CausalContext context, Value value) {
        return new CoordinatedWrite(context, value, 1_000, 3, LmdbTestStore.LIMITS);
    }

    private void start() {
        for (int i = 0; i < CONCURRENT_WRITES; i++) {
            writeRandomKey();
        }
    }

    private void writeRandomKey() {
        Key key = keys.get(random.nextInt(keys.size()));
        engine.read(key, current -> write(key, current));
    }

    private void write(Key key, RecordLookup current) {
        int choice = random.nextInt(100);
        Siblings siblings = current.siblings();
        CausalContext context = choice < 20 ? CausalContext.EMPTY : siblings.context();
        print("supersedes " + key + " " + hex(context));
        Update update;
        Dot remoteDot = null;
        if (choice < 80) {
            byte[] bytes = new byte[random.nextInt(1, 3_000)];
            update = coordinatedWrite(context, new Content("a/b", bytes));
        } else if (choice < 90 || !keysBeingMerged.add(key)) {
            update = coordinatedWrite(context, Tombstone.TOMBSTONE);
        } else {
            remoteDot = new Dot(remoteActor, ++remoteCounter);
            update =
                    new Merge(
                            new ReplicatedRecord(
                                    siblings.write(
                                            context,
                                            new Sibling(remoteDot, 1, Tombstone.TOMBSTONE)),
                                    3),
                            false);
        }
        update(key, update, remoteDot);
    }

    private void update(Key key, Update update, @Nullable Dot remoteDot) {
        UpdateListener listener =
                new UpdateListener() {
                    @Override
                    public void onApplied(Change change) {
                        if (remoteDot == null) {
                            print("issued " + key + " " + dotOf(change));
                        }
                    }

                    @Override
                    public void onCompleted(UpdateOutcome outcome) {
                        if (outcome instanceof UpdateOutcome.Durable(Change change)) {
                            String dot = remoteDot != null ? hex(remoteDot) : dotOf(change);
                            print(
                                    "durable "
                                            + shard
                                            + " "
                                            + engine.statistics().commits()
                                            + " "
                                            + key
                                            + " "
                                            + dot);
                            if (remoteDot != null) {
                                keysBeingMerged.remove(key);
                            }
                            writeRandomKey();
                        } else {
                            throw new AssertionError(outcome);
                        }
                    }
                };
        List<CommitStep> steps =
                new ArrayList<>(
                        List.of(new CommitStep(new Slot.LocalReplica(key), update, listener)));
        if (update instanceof CoordinatedWrite write && isHinted(key.toString())) {
            Slot hint = new Slot.Hint(HINT_TARGET, key);
            steps.add(new CommitStep(hint, new StoreWriteAsHint(write), _ -> {}));
        }
        engine.update(steps);
    }

    /** The write's dot, which is the record's highest dot of this incarnation. */
    private String dotOf(Change change) {
        return hex(
                ((Change.Store) change)
                        .record().siblings().values().stream()
                                .map(Sibling::dot)
                                .filter(dot -> dot.actor().incarnation() == engine.incarnation())
                                .max(Comparator.comparingLong(Dot::counter))
                                .orElseThrow());
    }

    static String hex(Dot dot) {
        return hex(CausalContext.of(List.of(), List.of(dot)));
    }

    private static String hex(CausalContext context) {
        Output out = new Output();
        VersionCodec.encode(out, context);
        return HexFormat.of().formatHex(out.toBytes());
    }

    private static String hex(Siblings siblings) {
        Output out = new Output();
        VersionCodec.encode(out, withoutContents(siblings));
        return HexFormat.of().formatHex(out.toBytes());
    }

    private static Siblings withoutContents(Siblings siblings) {
        return Siblings.of(
                siblings.context(),
                siblings.values().stream()
                        .map(sibling -> new Sibling(sibling.dot(), 0, Tombstone.TOMBSTONE))
                        .toList());
    }

    private static void print(String line) {
        System.out.println(line);
    }
}
