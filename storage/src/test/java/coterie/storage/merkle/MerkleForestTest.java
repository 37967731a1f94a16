package coterie.storage.merkle;

import static coterie.storage.merkle.MerkleExamples.KEYS;
import static coterie.storage.merkle.MerkleExamples.PARTITION;
import static coterie.storage.merkle.MerkleExamples.SHALLOW_SHAPE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class MerkleForestTest {

    private static final int LEAVES = SHALLOW_SHAPE.leafCount();

    /** An in-memory set of records, and a forest to which every change is applied. */
    private static final class Model {
        private final Map<Key, TreeContribution> records = new TreeMap<>();
        private final MerkleForest forest = new MerkleForest(SHALLOW_SHAPE, true);
        private final SplittableRandom random;

        Model(long seed) {
            random = new SplittableRandom(seed);
        }

        void applyRandomChanges(int count) {
            for (int i = 0; i < count; i++) {
                Key key = KEYS.get(random.nextInt(60));
                change(
                        key,
                        random.nextInt(4) == 0
                                ? null
                                : MerkleExamples.randomContribution(key, random));
            }
        }

        void change(Key key, @Nullable TreeContribution after) {
            TreeContribution before = after == null ? records.remove(key) : records.put(key, after);
            forest.apply(new RecordChange(PARTITION, key, before, after, false));
        }

        MerkleForest fromScratch() {
            MerkleForest rebuilt = new MerkleForest(SHALLOW_SHAPE, true);
            records.forEach((key, contribution) ->
                    rebuilt.apply(new RecordChange(PARTITION, key, null, contribution, false)));
            return rebuilt;
        }
    }

    static List<TreeView> views(MerkleForest forest) {
        List<TreeView> views = new ArrayList<>();
        for (int minReplicaCount = 1; minReplicaCount <= 4; minReplicaCount++) {
            for (int level = 0; level <= SHALLOW_SHAPE.depth(); level++) {
                for (int index = 0; index < SHALLOW_SHAPE.width(level); index++) {
                    views.add(
                            forest.view(
                                    new TreeQuery(PARTITION, minReplicaCount, level, index), 0));
                }
            }
        }
        return views;
    }

    @Test
    void incrementalTreeEqualsTreeBuiltFromScratch() {
        Property.forAll(
                60,
                Gen.longs(),
                seed -> {
                    Model model = new Model(seed);
                    model.applyRandomChanges(200);
                    assertThat(views(model.forest)).isEqualTo(views(model.fromScratch()));
                });
    }

    @Test
    void nodeSumsItsChildrenAndLeafSumsRecordsWithEnoughReplicas() {
        Property.forAll(
                30,
                Gen.longs(),
                seed -> {
                    Model model = new Model(seed);
                    model.applyRandomChanges(150);
                    for (int minReplicaCount = 1; minReplicaCount <= 4; minReplicaCount++) {
                        checkSums(model, minReplicaCount);
                    }
                });
    }

    private static void checkSums(Model model, int minReplicaCount) {
        for (int level = 0; level <= SHALLOW_SHAPE.depth(); level++) {
            for (int index = 0; index < SHALLOW_SHAPE.width(level); index++) {
                TreeView view =
                        model.forest.view(
                                new TreeQuery(PARTITION, minReplicaCount, level, index), 0);
                VersionDigest sum = VersionDigest.NONE;
                if (level < SHALLOW_SHAPE.depth()) {
                    assertThat(view.children()).hasSize(16);
                    for (VersionDigest child : view.children()) {
                        sum = sum.plus(child);
                    }
                } else {
                    assertThat(view.children()).isEmpty();
                    for (Map.Entry<Key, TreeContribution> entry : model.records.entrySet()) {
                        boolean isIncluded = entry.getValue().replicaCount() >= minReplicaCount;
                        if (isIncluded && SHALLOW_SHAPE.leafOf(entry.getKey().hash()) == index) {
                            sum = sum.plus(entry.getValue().digest());
                        }
                    }
                }
                assertThat(view.digest()).isEqualTo(sum);
            }
        }
    }

    @Test
    void twoForestsDifferExactlyAtTheLeavesWhereTheirRecordsDo() {
        Property.forAll(
                60,
                Gen.longs(),
                seed -> {
                    Model first = new Model(seed);
                    Model second = new Model(seed);
                    first.applyRandomChanges(200);
                    second.applyRandomChanges(200);
                    BitSet expected = new BitSet();
                    for (int i = first.random.nextInt(5); i > 0; i--) {
                        Key key = KEYS.get(first.random.nextInt(KEYS.size()));
                        first.change(key, MerkleExamples.randomContribution(key, first.random));
                    }
                    for (Key key : KEYS) {
                        boolean same =
                                Objects.equals(first.records.get(key), second.records.get(key));
                        if (!same) {
                            expected.set(SHALLOW_SHAPE.leafOf(key.hash()));
                        }
                    }
                    assertThat(differingLeaves(first.forest, second.forest)).isEqualTo(expected);
                });
    }

    /** Descends where digests differ, as two replicas do. */
    private static BitSet differingLeaves(MerkleForest first, MerkleForest second) {
        BitSet leaves = new BitSet();
        descend(first, second, 0, 0, leaves);
        return leaves;
    }

    private static void descend(
            MerkleForest first, MerkleForest second, int level, int index, BitSet leaves) {
        TreeQuery query = new TreeQuery(PARTITION, 1, level, index);
        TreeView firstView = first.view(query, 0);
        TreeView secondView = second.view(query, 0);
        if (firstView.digest().equals(secondView.digest())) {
            return;
        }
        if (level == SHALLOW_SHAPE.depth()) {
            leaves.set(index);
        }
        for (int i = 0; i < firstView.children().size(); i++) {
            if (!firstView.children().get(i).equals(secondView.children().get(i))) {
                descend(first, second, level + 1, index * TreeShape.FAN_OUT + i, leaves);
            }
        }
    }

    @Test
    void restoredSnapshotEqualsOriginalTrees() {
        Property.forAll(
                30,
                Gen.longs(),
                seed -> {
                    Model model = new Model(seed);
                    model.applyRandomChanges(150);
                    MerkleForest restored = new MerkleForest(SHALLOW_SHAPE, false);
                    restored.restore(PARTITION, model.forest.snapshot(PARTITION));
                    assertThat(views(restored)).isEqualTo(views(model.forest));
                    assertThat(restored.isTrusted(PARTITION)).isTrue();
                    assertThat(restored.isTrusted(PartitionId.of(4))).isFalse();
                });
    }

    @Test
    void invalidSnapshotShapeAndNonexistentNodeAreRejected() {
        MerkleForest forest = new MerkleForest(SHALLOW_SHAPE, true);
        assertThatThrownBy(() ->
                        forest.restore(PARTITION, new TreeSnapshot(2_048, new BitSet(), List.of())))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> forest.view(new TreeQuery(PARTITION, 1, 2, LEAVES), 0))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
