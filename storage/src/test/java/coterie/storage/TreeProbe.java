package coterie.storage;

import static coterie.storage.EngineHarness.PARTITIONER;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.MerkleForest;
import coterie.storage.merkle.RecordChange;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.Scan;
import coterie.storage.scan.ShardTable;
import java.util.ArrayList;
import java.util.List;

/**
 * Queries an engine's Merkle trees, and compares them with trees built from a scan of its records.
 */
final class TreeProbe {

    static final TreeShape SHAPE = new TreeShape(PARTITIONER);

    private static final int MAX_REPLICA_COUNT = 4;

    private final EngineHarness harness;
    private final EngineProbe probe;

    TreeProbe(EngineHarness harness, EngineProbe probe) {
        this.harness = harness;
        this.probe = probe;
    }

    TreeView root(PartitionId partition) {
        return views(List.of(TreeQuery.root(partition, 1))).getFirst();
    }

    boolean isTrusted(PartitionId partition) {
        return root(partition).trusted();
    }

    List<TreeView> views(List<TreeQuery> queries) {
        List<TreeView> results = new ArrayList<>();
        for (TreeQuery query : queries) {
            int before = results.size();
            harness.engine()
                    .readTreeNode(
                            query,
                            view -> {
                                assertThat(harness.isOnMailbox()).isTrue();
                                results.add(view);
                            });
            harness.runUntil(() -> results.size() > before);
        }
        return results;
    }

    Rehash.StepResult rehash(Rehash rehash) {
        List<Rehash.StepResult> results = new ArrayList<>();
        harness.engine().rehash(ShardTable.RECORDS, rehash, results::add);
        harness.runUntil(() -> !results.isEmpty());
        return results.getFirst();
    }

    /** Rehashes the partition's untrusted leaves, and returns the number of steps. */
    int rehashPartition(PartitionId partition, int maxRecords) {
        Rehash step =
                new Rehash(
                        partition,
                        new LeafSpan(0, 0, SHAPE.leafCount() - 1),
                        false,
                        maxRecords,
                        Rehash.MAX_BYTES);
        int steps = 1;
        while (rehash(step).untrustedLeafCount() > 0) {
            steps++;
        }
        assertThat(isTrusted(partition)).isTrue();
        return steps;
    }

    void rehashEverything() {
        PARTITIONER.all().forEach(partition -> rehashPartition(partition, Rehash.MAX_RECORDS));
    }

    /** Asserts that every partition's trees are trusted and match the scanned records. */
    void checkAgainstScans() {
        for (PartitionId partition : PARTITIONER.all()) {
            MerkleForest forest = new MerkleForest(SHAPE, true);
            List<Integer> leaves = new ArrayList<>();
            for (Scan.Entry entry : probe.scanAll(partition, 1_000, Long.MAX_VALUE)) {
                Key key = entry.key();
                if (entry.lookup() instanceof RecordLookup.Found found) {
                    StoredRecord record = found.record();
                    TreeContribution contribution =
                            TreeContribution.of(key, record.siblings(), record.replicaCount());
                    forest.apply(new RecordChange(partition, key, null, contribution, false));
                } else {
                    forest.apply(
                            new RecordChange(
                                    partition, key, null, TreeContribution.ofCorrupt(key), false));
                }
                leaves.add(SHAPE.leafOf(key.hash()));
            }
            List<TreeQuery> queries = queries(partition, leaves);
            long commit = root(partition).commit();
            assertThat(views(queries))
                    .isEqualTo(queries.stream().map(query -> forest.view(query, commit)).toList());
        }
    }

    /** Returns queries for the root, its children, and each of the given leaves with its parent. */
    private static List<TreeQuery> queries(PartitionId partition, List<Integer> leaves) {
        List<TreeQuery> queries = new ArrayList<>();
        for (int replicaCount = 1; replicaCount <= MAX_REPLICA_COUNT; replicaCount++) {
            queries.add(TreeQuery.root(partition, replicaCount));
            for (int index = 0; index < TreeShape.FAN_OUT; index++) {
                queries.add(new TreeQuery(partition, replicaCount, 1, index));
            }
            for (int leaf : leaves) {
                queries.add(new TreeQuery(partition, replicaCount, 2, leaf / TreeShape.FAN_OUT));
                queries.add(new TreeQuery(partition, replicaCount, 3, leaf));
            }
        }
        return queries;
    }
}
