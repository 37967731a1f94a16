package coterie.storage.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.EngineHarness;
import coterie.storage.RegisterRowProbe;
import coterie.storage.core.runtime.Durability;
import coterie.storage.merkle.CollectionSegments;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RegisterDigester;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.scan.ShardTable;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that the registers' Merkle trees and segments match their rows. */
final class RegisterTreesTest {

    /** A collection in which about every tenth key is a boundary. */
    private static final List<Key> COLLECTION =
            IntStream.range(10_000, 16_000)
                    .mapToObj(i -> Key.of("b@", ("c/" + i).getBytes(UTF_8)))
                    .filter(key ->
                            CollectionSegments.isBoundary(key) || key.fullKeyHash() % 61 == 0)
                    .toList();

    private static final PartitionId PARTITION =
            EngineHarness.PARTITIONER.of(COLLECTION.getFirst());

    private SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);

    @Test
    void digestsMatchTheRowsAfterWritesRemovalsShutdownsAndCrashesAtAnyStep() {
        Property.forAll(
                40,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Durability durability =
                            random.nextBoolean() ? Durability.SYNC : Durability.ASYNC;
                    shard =
                            new SimulatedHarness(
                                    EngineHarness.Bounds.GENEROUS, durability, 16 << 10, seed);
                    write(COLLECTION.getFirst(), "first");
                    settle();
                    for (int phase = 0; phase < 6; phase++) {
                        for (int i = random.nextInt(300); i > 0; i--) {
                            changeAndStep(random);
                        }
                        switch (random.nextInt(3)) {
                            case 0 -> shard.crash();
                            case 1 -> shard.restart();
                            default -> {}
                        }
                        assertDigestsMatchRows();
                    }
                });
    }

    @Test
    void directoryOfAnOlderReleaseGetsItsDigestsByARehash() {
        COLLECTION.forEach(key -> write(key, "old"));
        shard.shutDown();
        shard.disk().disableChecksums();
        shard.disk().table(ShardTable.TREES).tailMap(new byte[] {-1, -3}).clear();
        shard.start();
        assertThat(root().trusted()).isFalse();

        write(COLLECTION.getLast(), "new");
        rehash();

        assertDigestsMatchRows();
    }

    @Test
    void crashBeforeTheFirstCheckpointWithRegistersLeavesTheTreesUntrusted() {
        write(COLLECTION.getFirst(), "v");
        shard.crash();
        assertThat(root().trusted()).isFalse();

        rehash();

        assertDigestsMatchRows();
    }

    @Test
    void replacingACorruptRowRecomputesItsLeaf() {
        COLLECTION.forEach(key -> write(key, "old"));
        settle();
        shard.corruptRegisterRow(PARTITION, COLLECTION.get(50));

        write(COLLECTION.get(50), "new");
        assertThat(root().trusted()).isFalse();
        rehash();

        assertDigestsMatchRows();
    }

    private void write(Key key, String text) {
        var _ = new RegisterRowProbe(shard).update(PARTITION, RegisterRowProbe.put(key, text));
    }

    private void changeAndStep(SplittableRandom random) {
        Key key = COLLECTION.get(random.nextInt(COLLECTION.size()));
        var change =
                random.nextInt(3) == 0
                        ? RegisterRowProbe.remove(key)
                        : RegisterRowProbe.put(key, "x".repeat(random.nextInt(2_000)));
        var _ = new RegisterRowProbe(shard).send(PARTITION, change);
        for (int steps = random.nextInt(4); steps > 0; steps--) {
            boolean _ = shard.step();
        }
    }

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

    private TreeView root() {
        return await(listener ->
                shard.engine()
                        .readTreeNode(
                                ShardTable.REGISTERS, TreeQuery.root(PARTITION, 1), listener));
    }

    private void rehash() {
        Rehash all =
                new Rehash(
                        PARTITION,
                        new TreeShape(EngineHarness.PARTITIONER).allLeaves(),
                        false,
                        Rehash.MAX_RECORDS,
                        Rehash.MAX_BYTES);
        Rehash.StepResult step =
                await(listener -> shard.engine().rehash(ShardTable.REGISTERS, all, listener));
        assertThat(step.untrustedLeafCount()).isZero();
    }

    private void assertDigestsMatchRows() {
        settle();
        List<Key> boundaries = new ArrayList<>();
        List<VersionDigest> expected = new ArrayList<>();
        VersionDigest total = VersionDigest.NONE;
        VersionDigest totalAtBoundary = VersionDigest.NONE;
        for (RegisterRowScan.Entry entry :
                new RegisterRowProbe(shard).scanAll(PARTITION, 500, 1 << 20)) {
            total =
                    total.plus(
                            RegisterDigester.OF_CONTENT
                                    .contributionOf(entry.key(), entry.row())
                                    .digest());
            if (CollectionSegments.isBoundary(entry.key())) {
                boundaries.add(entry.key());
                expected.add(total.minus(totalAtBoundary));
                totalAtBoundary = total;
            }
        }
        SegmentQuery query = new SegmentQuery.Between(1, boundaries);
        SegmentQuery.Result result =
                await(listener ->
                        shard.engine().readSegments(ShardTable.REGISTERS, query, listener));
        assertThat(result.digests()).isEqualTo(expected.stream().skip(1).toList());
        assertThat(root().trusted()).isTrue();
        assertThat(root().digest()).isEqualTo(total);
    }
}
