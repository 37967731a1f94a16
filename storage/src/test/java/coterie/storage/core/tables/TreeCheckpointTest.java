package coterie.storage.core.tables;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.core.SimulatedHarness;
import coterie.storage.core.runtime.Durability;
import coterie.storage.merkle.CollectionSegments;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the size of checkpoints, and that restored trees and segments match the records. */
final class TreeCheckpointTest {
    /** A collection in which about every tenth key is a boundary. */
    private static final List<Key> COLLECTION =
            IntStream.range(10_000, 16_000)
                    .mapToObj(i -> Key.of("b@", ("c/" + i).getBytes(UTF_8)))
                    .filter(key ->
                            CollectionSegments.isBoundary(key) || key.fullKeyHash() % 61 == 0)
                    .toList();

    private SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);

    private void write(Key key, int bytes, int replicaCount) {
        shard.engine()
                .update(
                        key,
                        new CoordinatedWrite(
                                null,
                                new Content("a/b", new byte[bytes]),
                                1_000,
                                replicaCount,
                                EngineProbe.LIMITS,
                                true),
                        _ -> {});
    }

    /** Runs until all writes are flushed and all segments are computed. */
    private void settle() {
        shard.requestFlush();
        while (shard.step()) {}
    }

    private <T> T await(Consumer<Consumer<T>> request) {
        List<T> results = new ArrayList<>();
        request.accept(results::add);
        shard.runUntil(() -> !results.isEmpty());
        return results.getFirst();
    }

    private NavigableMap<byte[], byte[]> savedRows() {
        return shard.disk().table(ShardTable.TREES);
    }

    private long savedBytes() {
        return savedRows().values().stream().mapToLong(row -> row.length).sum();
    }

    private void load(int keys) {
        for (int i = 0; i < keys; i++) {
            write(EngineProbe.key("k" + i), 1, 3);
            if (i % 100 == 99) {
                settle();
            }
        }
        shard.restart();
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1_000, 10_000})
    void checkpointOfOneChangeHasAConstantSize(int keys) {
        load(keys);
        Set<byte[]> before = Collections.newSetFromMap(new IdentityHashMap<>());
        before.addAll(savedRows().values());
        write(EngineProbe.key("k0"), 1, 3);
        settle();
        assertThat(
                        savedRows().values().stream()
                                .filter(row -> !before.contains(row))
                                .mapToInt(row -> row.length)
                                .sum())
                .isBetween(1, 80);
    }

    @Test
    void savedChangesDoNotAccumulate() {
        load(100);
        long fullBytes = savedBytes();
        for (int i = 0; i < 200; i++) {
            write(EngineProbe.key("k0"), 1, 3);
            settle();
            assertThat(savedBytes()).isLessThan(2 * fullBytes);
        }
    }

    @Test
    void corruptChangesMakeTheTreesUntrusted() {
        load(100);
        write(COLLECTION.getFirst(), 1, 3);
        settle();
        savedRows().lowerEntry(TreeCheckpoint.MARKER_KEY).getValue()[10] ^= 1;
        shard.crash();
        assertThat(root().trusted()).isFalse();
    }

    @Test
    void segmentsAreRebuiltAfterAnOlderReleaseHasSavedTheTrees() {
        COLLECTION.forEach(key -> write(key, 1, 3));
        settle();
        shard.shutDown();
        shard.disk().disableChecksums();
        byte[] firstChangesKey = {-1, -2};
        SortedMap<byte[], byte[]> outdated = new TreeMap<>(savedRows().tailMap(firstChangesKey));
        savedRows().tailMap(firstChangesKey).clear();
        shard.start();
        assertDigestsMatchRecords();

        COLLECTION.forEach(key -> write(key, 1, 3));
        shard.shutDown();
        savedRows().putAll(outdated);
        shard.start();
        assertDigestsMatchRecords();
    }

    @Test
    void segmentsMatchTheRecordsAfterWritesRemovalsAndCrashesAtAnyStep() {
        Property.forAll(
                20,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Durability durability =
                            random.nextBoolean() ? Durability.SYNC : Durability.ASYNC;
                    shard =
                            new SimulatedHarness(
                                    EngineHarness.Bounds.GENEROUS, durability, 16 << 10, seed);
                    for (int phase = 0; phase < 6; phase++) {
                        for (int i = random.nextInt(300); i > 0; i--) {
                            changeAndStep(random);
                        }
                        if (random.nextBoolean()) {
                            shard.crash();
                        }
                        assertDigestsMatchRecords();
                    }
                });
    }

    private void changeAndStep(SplittableRandom random) {
        Key key = COLLECTION.get(random.nextInt(COLLECTION.size()));
        if (random.nextInt(3) == 0 && read(key) instanceof RecordLookup.Found(var record)) {
            shard.engine().update(key, new DropRecord(ExpectedVersion.of(key, record)), _ -> {});
        } else {
            write(key, random.nextInt(2_000), random.nextInt(1, 4));
        }
        for (int steps = random.nextInt(4); steps > 0; steps--) {
            boolean _ = shard.step();
        }
    }

    private RecordLookup read(Key key) {
        return await(listener -> shard.engine().read(key, listener));
    }

    private TreeView root() {
        TreeQuery query = TreeQuery.root(EngineHarness.PARTITIONER.of(COLLECTION.getFirst()), 2);
        return await(listener -> shard.engine().readTreeNode(query, listener));
    }

    private void assertDigestsMatchRecords() {
        settle();
        List<Key> boundaries = new ArrayList<>();
        List<VersionDigest> expected = new ArrayList<>();
        VersionDigest total = VersionDigest.NONE;
        VersionDigest totalAtBoundary = VersionDigest.NONE;
        for (Key key : COLLECTION) {
            if (read(key) instanceof RecordLookup.Found(var record)) {
                if (record.replicaCount() >= 2) {
                    total = total.plus(ExpectedVersion.of(key, record).digest());
                }
                if (CollectionSegments.isBoundary(key)) {
                    boundaries.add(key);
                    expected.add(total.minus(totalAtBoundary));
                    totalAtBoundary = total;
                }
            }
        }
        SegmentQuery.Result result =
                await(listener ->
                        shard.engine()
                                .readSegments(new SegmentQuery.Between(2, boundaries), listener));
        assertThat(result.digests()).isEqualTo(expected.stream().skip(1).toList());
        assertThat(root().trusted()).isTrue();
        assertThat(root().digest()).isEqualTo(total);
    }
}
