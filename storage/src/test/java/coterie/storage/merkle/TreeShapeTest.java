package coterie.storage.merkle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.HashRange;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class TreeShapeTest {

    private static final Gen<TreeShape> SHAPES =
            Gen.ints(0, 12).map(bits -> new TreeShape(new Partitioner(1 << bits)));

    @Test
    void aLeafOfAnyDepthConvertsToLeavesThatCoverItsHashes() {
        Property.forAll(
                2_000,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Partitioner partitioner = new Partitioner(1 << random.nextInt(13));
                    TreeShape shape =
                            new TreeShape(partitioner, random.nextInt(TreeShape.MAX_SPLITS + 1));
                    long hash = random.nextLong();
                    LeafSpan leaf =
                            new LeafSpan(shape.splits(), shape.leafOf(hash), shape.leafOf(hash));
                    LeafSpan converted = leaf.withSplits(random.nextInt(TreeShape.MAX_SPLITS + 1));
                    HashRange range = shape.range(partitioner.of(hash), converted);

                    assertThat(range.contains(hash)).isTrue();
                });
    }

    @Test
    void everyLevelCoversItsPartitionExactly() {
        Property.forAll(
                60,
                SHAPES,
                shape -> {
                    PartitionId partition = PartitionId.of(shape.partitioner().partitions() / 2);
                    HashRange partitionRange = shape.partitioner().range(partition);
                    for (int level = 0; level <= shape.depth(); level++) {
                        int width = shape.width(level);
                        assertThat(shape.range(partition, level, 0).first())
                                .isEqualTo(partitionRange.first());
                        assertThat(shape.range(partition, level, width - 1).last())
                                .isEqualTo(partitionRange.last());
                        for (int i = 1; i < width; i++) {
                            assertThat(shape.range(partition, level, i).first())
                                    .isEqualTo(shape.range(partition, level, i - 1).last() + 1);
                        }
                    }
                });
    }

    @Test
    void hashIsInRangeOfItsLeafAndAllAncestors() {
        Property.forAll(
                5_000,
                random -> new Object[] {SHAPES.generate(random), random.nextLong()},
                example -> {
                    TreeShape shape = (TreeShape) example[0];
                    long hash = (long) example[1];
                    PartitionId partition = shape.partitioner().of(hash);
                    int leaf = shape.leafOf(hash);
                    for (int level = shape.depth(); level >= 0; level--) {
                        int index = leaf >>> (4 * (shape.depth() - level));
                        assertThat(shape.range(partition, level, index).contains(hash)).isTrue();
                    }
                });
    }

    @Test
    void treesHaveFewerLeavesAbove256Partitions() {
        assertThat(new TreeShape(new Partitioner(64)).leafCount()).isEqualTo(4_096);
        assertThat(new TreeShape(new Partitioner(256)).leafCount()).isEqualTo(4_096);
        assertThat(new TreeShape(new Partitioner(512)).leafCount()).isEqualTo(256);
    }

    @Test
    void nonexistentNodeIsRejected() {
        TreeShape shape = new TreeShape(new Partitioner(64));
        assertThat(shape.contains(3, 4_095)).isTrue();
        assertThat(shape.contains(0, 0)).isTrue();
        assertThat(shape.contains(3, 4_096)).isFalse();
        assertThat(shape.contains(4, 0)).isFalse();
        assertThat(shape.contains(-1, 0)).isFalse();
        assertThat(shape.contains(1, -1)).isFalse();
        assertThatThrownBy(() -> shape.range(PartitionId.of(0), 1, 16))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
