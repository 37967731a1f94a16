package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.MapWrites;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.TreeUpdater;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares random writes, deletes, flushes, crashes and shutdowns with an in-memory map. Every
 * acknowledged write must survive, and reads, scans, listings and Merkle trees must agree.
 */
final class LogModelTest {

    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);
    private static final int KEYS = 30;
    private static final int ROUNDS = 4;
    private static final int STEPS = 60;

    @TempDir Path directory;

    @Test
    void randomOperationsAndCrashesLoseNoAcknowledgedWrite() {
        Property.forAll(8, Gen.longs(), seed -> new Run(seed, directory.resolve("s" + seed)).run());
    }

    @Test
    void largeMapsAndTheirTreesAreRecoveredFromPatches() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Key key = LmdbTestStore.key("map");
        PartitionId partition = LmdbTestStore.PARTITIONER.of(key);
        for (int round = 0; round < ROUNDS; round++) {
            LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, random);
            for (int step = 0; step < 20; step++) {
                if (step == 6 * round) {
                    EngineInternals.requestFlush(store.engine);
                }
                List<MapEntry> flags =
                        random.ints(50, 0, 500)
                                .distinct()
                                .mapToObj(i -> MapEntry.flag("f" + i))
                                .toList();
                MapUpdate update = new MapUpdate(flags, List.of(), List.of(), 1 << 20);
                store.updateAsync(key, MapWrites.of(update, Siblings.NONE, null, 0, 3, 0, 256))
                        .join();
            }
            RecordLookup acknowledged = store.read(key);
            store.shard.simulateCrash();
            store.mailbox.shutdown();

            try (LmdbTestStore recovered = new LmdbTestStore(directory, SETTINGS, random)) {
                assertThat(recovered.read(key)).isEqualTo(acknowledged);
                CompletableFuture<TreeView> root = new CompletableFuture<>();
                recovered.engine.readTreeNode(TreeQuery.root(partition, 1), root::complete);
                assertThat(root.join().trusted()).isTrue();
                assertThat(root.join().digest())
                        .isEqualTo(VersionDigest.of(key, acknowledged.siblings(), 3));
            }
        }
    }

    private static final class Run {

        private final SplittableRandom random;
        private final Path path;
        private final Map<String, String> model = new TreeMap<>();
        private final Set<Long> incarnations = new HashSet<>();

        Run(long seed, Path path) {
            this.random = new SplittableRandom(seed);
            this.path = path;
        }

        void run() throws IOException {
            boolean crashed = true;
            for (int round = 0; round < ROUNDS; round++) {
                LmdbTestStore store = new LmdbTestStore(path, SETTINGS, random);
                store.engine.keepIncarnation();
                assertThat(incarnations.add(store.engine.incarnation()))
                        .as("a new incarnation, if and only if the last run crashed")
                        .isEqualTo(crashed);
                assertMatchesModel(store);
                for (int step = 0; step < STEPS; step++) {
                    step(store);
                }
                assertMatchesModel(store);
                crashed = random.nextInt(4) > 0;
                if (crashed) {
                    store.shard.simulateCrash();
                    store.mailbox.shutdown();
                    addTornLogEntries();
                } else {
                    store.close();
                }
            }
        }

        private void step(LmdbTestStore store) {
            switch (random.nextInt(12)) {
                case 0 -> EngineInternals.requestFlush(store.engine);
                case 1 -> store.flush();
                case 2 -> writeBatch(store);
                default -> write(store, "k" + random.nextInt(KEYS)).join();
            }
        }

        private void writeBatch(LmdbTestStore store) {
            List<CompletableFuture<?>> outcomes = new ArrayList<>();
            for (int i = random.nextInt(1, 20); i > 0; i--) {
                outcomes.add(write(store, "k" + random.nextInt(KEYS)));
            }
            outcomes.forEach(CompletableFuture::join);
        }

        /**
         * Replaces all siblings. The model can be updated immediately, because updates are applied
         * in submission order.
         */
        private CompletableFuture<?> write(LmdbTestStore store, String name) {
            CompletableFuture<UpdateOutcome> outcome;
            if (random.nextInt(4) == 0) {
                outcome =
                        store.updateAsync(
                                LmdbTestStore.key(name),
                                LmdbTestStore.replace(Tombstone.TOMBSTONE));
                model.remove(name);
            } else {
                String text = name + " " + random.nextInt() + "x".repeat(random.nextInt(6_000));
                Content content = new Content("a/b", text.getBytes(StandardCharsets.UTF_8));
                outcome =
                        store.updateAsync(LmdbTestStore.key(name), LmdbTestStore.replace(content));
                model.put(name, text);
            }
            return outcome.thenAccept(
                    result -> assertThat(result).isInstanceOf(UpdateOutcome.Durable.class));
        }

        /** Writes partial or corrupt entries after the last entry, as a crash might. */
        private void addTornLogEntries() throws IOException {
            List<Path> segments;
            try (Stream<Path> files = Files.list(path)) {
                segments =
                        files.filter(file -> file.getFileName().toString().startsWith("log-"))
                                .sorted()
                                .toList();
            }
            for (Path segment : segments) {
                byte[] bytes = Files.readAllBytes(segment);
                int unusedOffset = bytes.length / 2;
                byte[] torn = Arrays.copyOf(bytes, random.nextInt(1, 8_192));
                System.arraycopy(torn, 0, bytes, unusedOffset, torn.length);
                if (torn.length > 100) {
                    bytes[unusedOffset + torn.length / 2] ^= 1;
                }
                Files.write(segment, bytes);
            }
        }

        private void assertMatchesModel(LmdbTestStore store) {
            Map<String, String> readValues = new TreeMap<>();
            for (int i = 0; i < KEYS; i++) {
                collectValues(readValues, "k" + i, store.read(LmdbTestStore.key("k" + i)));
            }
            assertThat(readValues).isEqualTo(model);
            Map<String, String> scanned = new TreeMap<>();
            List<String> listed = new ArrayList<>();
            int records = 0;
            for (PartitionId partition : LmdbTestStore.PARTITIONER.all()) {
                List<Scan.Entry> entries = scan(store, partition);
                entries.forEach(
                        entry -> collectValues(scanned, nameOf(entry.key()), entry.lookup()));
                list(store, partition).forEach(key -> listed.add(nameOf(key)));
                checkTree(store, partition, entries);
                records += entries.size();
            }
            assertThat(scanned).isEqualTo(model);
            assertThat(listed).containsExactlyInAnyOrderElementsOf(model.keySet());
            assertThat(store.engine.statistics().keys()).isEqualTo(records);
        }

        private static String nameOf(Key key) {
            return new String(key.bytes(), StandardCharsets.UTF_8);
        }

        private static void collectValues(
                Map<String, String> map, String name, RecordLookup current) {
            for (var sibling : current.siblings().values()) {
                if (sibling.value() instanceof Content content) {
                    map.merge(
                            name,
                            new String(content.bytes(), StandardCharsets.UTF_8),
                            (first, second) -> first + " and " + second);
                }
            }
        }

        private List<Scan.Entry> scan(LmdbTestStore store, PartitionId partition) {
            List<Scan.Entry> entries = new ArrayList<>();
            Key after = null;
            do {
                int pageSize = random.nextInt(1, 10);
                Page<Scan.Entry, Key> page =
                        store.scan(new Scan(partition, after, pageSize, 1 << 20));
                entries.addAll(page.entries());
                after = page.resumeAfter();
            } while (after != null);
            return entries;
        }

        private List<Key> list(LmdbTestStore store, PartitionId partition) {
            List<Key> keys = new ArrayList<>();
            byte[] after = null;
            do {
                int pageSize = random.nextInt(1, 10);
                Page<byte[], byte[]> page =
                        store.scan(new Listing(partition, "shop", new byte[0], after, pageSize));
                page.entries().forEach(key -> keys.add(Key.of("shop", key)));
                after = page.resumeAfter();
            } while (after != null);
            return keys;
        }

        private static void checkTree(
                LmdbTestStore store, PartitionId partition, List<Scan.Entry> entries) {
            int lastLeaf = new TreeShape(LmdbTestStore.PARTITIONER).leafCount() - 1;
            Rehash rehash =
                    new Rehash(
                            partition,
                            new LeafSpan(0, 0, lastLeaf),
                            false,
                            Rehash.MAX_RECORDS,
                            Rehash.MAX_BYTES);
            CompletableFuture<Rehash.StepResult> step = new CompletableFuture<>();
            do {
                step = new CompletableFuture<>();
                store.engine.rehash(ShardTable.RECORDS, rehash, step::complete);
            } while (step.join().untrustedLeafCount() > 0);
            CompletableFuture<TreeView> view = new CompletableFuture<>();
            store.engine.readTreeNode(TreeQuery.root(partition, 1), view::complete);
            TreeUpdater expected = new TreeUpdater(LmdbTestStore.PARTITIONER, true);
            for (Scan.Entry entry : entries) {
                RecordLookup.Found found = (RecordLookup.Found) entry.lookup();
                expected.onRecordChanged(entry.key(), null, false, found.record());
            }
            assertThat(view.join().trusted()).isTrue();
            assertThat(view.join().digest())
                    .isEqualTo(expected.view(TreeQuery.root(partition, 1), 0).digest());
        }
    }
}
