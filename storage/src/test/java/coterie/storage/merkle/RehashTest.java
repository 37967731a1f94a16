package coterie.storage.merkle;

import static coterie.storage.merkle.MerkleExamples.KEYS;
import static coterie.storage.merkle.MerkleExamples.PARTITION;
import static coterie.storage.merkle.MerkleExamples.SHALLOW_SHAPE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.Comparator;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Recomputes Merkle tree leaves in small steps, while records change and become corrupt. */
class RehashTest {

    private static final Comparator<Key> ORDER =
            ((Comparator<Key>) (a, b) -> Long.compareUnsigned(a.hash(), b.hash()))
                    .thenComparing(Comparator.naturalOrder());
    private static final int LAST_LEAF = SHALLOW_SHAPE.leafCount() - 1;

    /**
     * An in-memory store and its forest. Records may be corrupt without the forest knowing it yet.
     */
    private static final class Store {
        private final TreeMap<Key, TreeContribution> records = new TreeMap<>(ORDER);
        private final TreeSet<Key> corruptKeys = new TreeSet<>(ORDER);
        private final SplittableRandom random;
        private final MerkleForest forest;
        private int rehashSteps;

        Store(long seed) {
            random = new SplittableRandom(seed);
            for (int i = 0; i < 100; i++) {
                Key key = KEYS.get(random.nextInt(KEYS.size()));
                records.put(key, MerkleExamples.randomContribution(key, random));
            }
            forest = new MerkleForest(SHALLOW_SHAPE, false);
        }

        void change() {
            Key key = KEYS.get(random.nextInt(KEYS.size()));
            boolean wasCorrupt = corruptKeys.remove(key);
            TreeContribution after =
                    random.nextInt(4) == 0 ? null : MerkleExamples.randomContribution(key, random);
            TreeContribution before = after == null ? records.remove(key) : records.put(key, after);
            forest.apply(
                    new RecordChange(
                            PARTITION, key, wasCorrupt ? null : before, after, wasCorrupt));
        }

        void corruptRandomRecord() {
            if (!records.isEmpty()) {
                Key key = records.ceilingKey(KEYS.get(random.nextInt(KEYS.size())));
                corruptKeys.add(key == null ? records.firstKey() : key);
            }
        }

        void undoCorruption() {
            corruptKeys.pollFirst();
        }

        void reportRandomCorruption() {
            Key key = corruptKeys.ceiling(KEYS.get(random.nextInt(KEYS.size())));
            if (key != null) {
                forest.onCorruptRecord(PARTITION, key);
            }
        }

        /** Runs one step, and returns false if there was nothing to do. */
        boolean rehash(int first, int last, int maxRecords) {
            RehashRange leafRange = forest.nextUntrustedRange(PARTITION, first, last);
            if (leafRange == null) {
                return false;
            }
            rehashSteps++;
            int remaining = maxRecords;
            for (Map.Entry<Key, TreeContribution> entry : records.entrySet()) {
                Key key = entry.getKey();
                Key after = leafRange.after();
                boolean isAlreadyScanned = after != null && ORDER.compare(key, after) <= 0;
                if (isAlreadyScanned || !leafRange.hashRange().contains(key.hash())) {
                    continue;
                }
                if (remaining-- == 0) {
                    return true;
                }
                TreeContribution contribution = corruptKeys.contains(key) ? null : entry.getValue();
                forest.addScannedRecord(PARTITION, leafRange, key, contribution);
            }
            forest.finishRange(PARTITION, leafRange);
            return true;
        }

        void rehashAll(int maxRecords) {
            for (int steps = 0; rehash(0, LAST_LEAF, maxRecords); steps++) {
                assertThat(steps).isLessThan(10_000);
            }
        }

        MerkleForest fromScratch() {
            MerkleForest rebuilt = new MerkleForest(SHALLOW_SHAPE, true);
            records.forEach((key, contribution) -> {
                TreeContribution expected =
                        corruptKeys.contains(key) ? TreeContribution.ofCorrupt(key) : contribution;
                rebuilt.apply(new RecordChange(PARTITION, key, null, expected, false));
            });
            return rebuilt;
        }
    }

    @Test
    @Tag("ci")
    @Tag("properties")
    void rehashMatchesStoredRecordsDespiteConcurrentChanges() {
        Property.forAll(
                80,
                Gen.longs(),
                seed -> {
                    Store store = new Store(seed);
                    for (int i = 0; i < 300; i++) {
                        int first = store.random.nextInt(SHALLOW_SHAPE.leafCount());
                        int last = store.random.nextInt(first, SHALLOW_SHAPE.leafCount());
                        switch (store.random.nextInt(8)) {
                            case 0 -> store.rehash(first, last, store.random.nextInt(1, 6));
                            case 1 -> {
                                if (store.random.nextInt(10) == 0) {
                                    store.forest.invalidate(
                                            PARTITION, first, Math.min(last, first + 3));
                                }
                            }
                            case 2, 3, 4 -> store.rehash(0, LAST_LEAF, store.random.nextInt(1, 6));
                            default -> store.change();
                        }
                        if (store.forest.isTrusted(PARTITION)) {
                            assertTreesMatchRecords(store);
                        }
                    }
                    store.rehashAll(3);
                    assertTreesMatchRecords(store);
                });
    }

    @Test
    void detectedCorruptRecordCountsAsLostUntilReplaced() {
        Property.forAll(
                80,
                Gen.longs(),
                seed -> {
                    Store store = new Store(seed);
                    for (int i = 0; i < 300; i++) {
                        switch (store.random.nextInt(8)) {
                            case 0 -> store.corruptRandomRecord();
                            case 1, 2 -> store.reportRandomCorruption();
                            case 3, 4, 5 -> store.rehash(0, LAST_LEAF, store.random.nextInt(1, 6));
                            default -> store.change();
                        }
                    }
                    reportAllCorruption(store);
                    store.rehashAll(3);
                    assertTreesMatchRecords(store);
                    int before = store.rehashSteps;
                    reportAllCorruption(store);
                    store.rehashAll(3);
                    assertThat(store.rehashSteps)
                            .as("known corruption causes no further rehash")
                            .isEqualTo(before);
                });
    }

    private static void reportAllCorruption(Store store) {
        store.corruptKeys.forEach(key -> store.forest.onCorruptRecord(PARTITION, key));
    }

    @Test
    void excludedRecordThatBecomesReadableIsNotSubtractedOnUpdate() {
        Store store = new Store(7);
        store.corruptRandomRecord();
        store.rehashAll(100);
        store.undoCorruption();
        Key key = store.records.firstKey();
        store.records.forEach((recordKey, contribution) ->
                store.forest.apply(
                        new RecordChange(PARTITION, recordKey, contribution, contribution, false)));

        assertThat(store.forest.isTrusted(PARTITION)).isTrue();
        assertThat(store.records).containsKey(key);
        assertTreesMatchRecords(store);
    }

    private static void assertTreesMatchRecords(Store store) {
        assertThat(store.forest.isTrusted(PARTITION)).isTrue();
        assertThat(MerkleForestTest.views(store.forest))
                .isEqualTo(MerkleForestTest.views(store.fromScratch()));
    }

    @Test
    void corruptKeyBeyondRememberedLimitInvalidatesItsLeaf() {
        PartitionTrees trees =
                new PartitionTrees(
                        MerkleExamples.DEEP_SHAPE, MerkleExamples.FIRST_PARTITION, false);
        TreeSet<Key> keys = new TreeSet<>(ORDER);
        keys.addAll(MerkleExamples.keysOfFirstPartition(PartitionTrees.MAX_CORRUPT_KEYS + 1));
        RehashRange leafRange =
                trees.nextUntrustedRange(0, MerkleExamples.DEEP_SHAPE.leafCount() - 1);
        assertThat(leafRange).isNotNull();
        for (Key key : keys) {
            trees.addScannedRecord(leafRange, key, null);
        }
        trees.finishRange(leafRange);

        trees.onCorruptRecord(keys.first());
        assertThat(trees.isTrusted()).isTrue();
        trees.onCorruptRecord(keys.last());
        assertThat(trees.isTrusted()).isFalse();
    }

    @Test
    void rehashRejectsOutOfRangeLimits() {
        assertThatThrownBy(() -> new Rehash(PARTITION, new LeafSpan(0, 0, 0), false, 0, 1))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() ->
                        new Rehash(
                                PARTITION, new LeafSpan(0, 0, 0), false, Rehash.MAX_RECORDS + 1, 1))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() ->
                        new Rehash(
                                PARTITION, new LeafSpan(0, 0, 0), false, 1, Rehash.MAX_BYTES + 1))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new Rehash(PARTITION, new LeafSpan(0, 2, 1), false, 1, 1))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
