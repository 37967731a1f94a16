package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.PartitionId;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.update.UpdateOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a shutdown saves the Merkle trees even if LMDB's memory map is full. */
final class TreesAtShutdownTest {

    private static final int KEYS = 1_000;
    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);

    @TempDir Path directory;

    @Test
    void fullMapGrowsToSaveMerkleTreesAtShutdown() throws IOException {
        List<TreeView> rootsBefore;
        long usedBytes;
        try (LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, new Random(1))) {
            writeAll(store);
            rootsBefore = roots(store);
            // Shrinks the map to the size of the existing data.
            store.shard.tables().growMap(1);
            usedBytes = Files.size(directory.resolve("data.mdb"));
        }

        assertThat(Files.size(directory.resolve("data.mdb")))
                .as("file size after saving the trees")
                .isGreaterThan(usedBytes);
        try (LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, new Random(2))) {
            assertThat(store.engine.statistics().keys()).isEqualTo(KEYS);
            assertThat(digests(roots(store))).isEqualTo(digests(rootsBefore));
            assertThat(roots(store)).allMatch(TreeView::trusted);
        }
    }

    /** Writes all keys in one commit, so that no free pages remain. */
    private static void writeAll(LmdbTestStore store) {
        List<CompletableFuture<UpdateOutcome>> outcomes = new ArrayList<>();
        EngineInternals.runWithQueueLocked(
                store.engine,
                () -> {
                    for (int i = 0; i < KEYS; i++) {
                        outcomes.add(
                                store.updateAsync(
                                        LmdbTestStore.key("k" + i), LmdbTestStore.put("v")));
                    }
                });
        assertThat(outcomes).allMatch(outcome -> outcome.join() instanceof UpdateOutcome.Durable);
    }

    private static List<TreeView> roots(LmdbTestStore store) {
        List<TreeView> roots = new ArrayList<>();
        for (PartitionId partition : LmdbTestStore.PARTITIONER.all()) {
            CompletableFuture<TreeView> view = new CompletableFuture<>();
            store.engine.readTreeNode(TreeQuery.root(partition, 1), view::complete);
            roots.add(view.join());
        }
        return roots;
    }

    private static List<Object> digests(List<TreeView> roots) {
        return roots.stream().<Object>map(TreeView::digest).toList();
    }
}
