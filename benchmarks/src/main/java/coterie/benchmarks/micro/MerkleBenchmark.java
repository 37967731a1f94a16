package coterie.benchmarks.micro;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.merkle.MerkleForest;
import coterie.storage.merkle.RecordChange;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Siblings;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures Merkle tree operations: the maintenance for a write, a response to a peer, and a
 * comparison.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class MerkleBenchmark {
    private static final Partitioner PARTITIONER = new Partitioner(64);
    private static final int REPLICA_COUNT = 3;
    private static final int TREE_DEPTH = new TreeShape(PARTITIONER).depth();

    /** Enough keys that their leaves do not fit in the L1 cache. */
    private static final int KEYS = 1 << 16;

    /** The number of siblings in a record. Updates alternate between this number and one more. */
    @Param({"1", "3"})
    public int siblings;

    private final Key[] keys = new Key[KEYS];
    private final Siblings[] versions = {Siblings.NONE, Siblings.NONE};
    private MerkleForest forest = new MerkleForest(new TreeShape(PARTITIONER), true);
    private MerkleForest changedForest = new MerkleForest(new TreeShape(PARTITIONER), true);
    private MerkleForest unchangedForest = new MerkleForest(new TreeShape(PARTITIONER), true);
    private int next;

    /** Fills the trees. */
    @Setup
    public void fill() {
        forest = new MerkleForest(new TreeShape(PARTITIONER), true);
        changedForest = new MerkleForest(new TreeShape(PARTITIONER), true);
        unchangedForest = new MerkleForest(new TreeShape(PARTITIONER), true);
        versions[0] = SiblingFixtures.siblings(siblings);
        versions[1] = SiblingFixtures.siblings(siblings + 1);
        for (int i = 0; i < KEYS; i++) {
            byte[] name =
                    String.format(Locale.ROOT, "user%012d", i).getBytes(StandardCharsets.US_ASCII);
            keys[i] = Key.of("benchmark", name);
            TreeContribution contribution =
                    TreeContribution.of(keys[i], versions[0], REPLICA_COUNT);
            RecordChange change =
                    new RecordChange(PARTITIONER.of(keys[i]), keys[i], null, contribution, false);
            forest.apply(change);
            changedForest.apply(change);
            unchangedForest.apply(change);
        }
        TreeContribution oldVersion = TreeContribution.of(keys[0], versions[0], REPLICA_COUNT);
        TreeContribution newVersion = TreeContribution.of(keys[0], versions[1], REPLICA_COUNT);
        changedForest.apply(
                new RecordChange(PARTITIONER.of(keys[0]), keys[0], oldVersion, newVersion, false));
    }

    /** Computes the digest of one record version. */
    @Benchmark
    public VersionDigest digest() {
        return VersionDigest.of(keys[next++ & (KEYS - 1)], versions[0], REPLICA_COUNT);
    }

    /**
     * The tree maintenance for one write: computing the old and new digests, and updating the path
     * from the leaf to the root.
     */
    @Benchmark
    public void update() {
        int iteration = next++;
        Key key = keys[iteration & (KEYS - 1)];
        int before = (iteration / KEYS) & 1;
        forest.apply(
                new RecordChange(
                        PARTITIONER.of(key),
                        key,
                        TreeContribution.of(key, versions[before], REPLICA_COUNT),
                        TreeContribution.of(key, versions[1 - before], REPLICA_COUNT),
                        false));
    }

    /** Reads a tree node and the digests of its children. */
    @Benchmark
    public TreeView view() {
        int iteration = next++;
        PartitionId partition = PartitionId.of(iteration & 63);
        return forest.view(new TreeQuery(partition, 2, 2, (iteration >>> 6) & 255), 1);
    }

    /**
     * Descends two trees that differ in one record, down to that record's leaf. Messaging is not
     * included.
     */
    @Benchmark
    public int compare() {
        PartitionId partition = PARTITIONER.of(keys[0]);
        int index = 0;
        for (int level = 0; level < TREE_DEPTH; level++) {
            TreeQuery query = new TreeQuery(partition, 2, level, index);
            List<VersionDigest> changedDigests = changedForest.view(query, 1).children();
            List<VersionDigest> unchangedDigests = unchangedForest.view(query, 1).children();
            int child = 0;
            while (changedDigests.get(child).equals(unchangedDigests.get(child))) {
                child++;
            }
            index = index * TreeShape.FAN_OUT + child;
        }
        return index;
    }
}
