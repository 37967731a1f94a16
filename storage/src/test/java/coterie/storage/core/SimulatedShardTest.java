package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.HintScan;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Scan;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Merge;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests, in virtual time, when updates become durable and which of them survive a crash. */
class SimulatedShardTest {

    private static final Key KEY = EngineProbe.key("k");
    private static final Key OTHER_KEY = EngineProbe.key("other");
    private static final long SYNC_NANOS = SimulatedHarness.SYNC_NANOS;

    private final SimulatedHarness harness = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);
    private final List<String> events = new ArrayList<>();

    private static CoordinatedWrite write(String text) {
        Content content = new Content(text, new byte[0]);
        return new CoordinatedWrite(CausalContext.EMPTY, content, 0, 3, EngineProbe.LIMITS);
    }

    private void send(String name, Key key, Update update) {
        harness.engine()
                .update(
                        key,
                        update,
                        new UpdateListener() {
                            @Override
                            public void onApplied(Change change) {
                                events.add(name + " applied at " + harness.nanos());
                            }

                            @Override
                            public void onCompleted(UpdateOutcome outcome) {
                                String outcomeName = outcome.getClass().getSimpleName();
                                events.add(name + " " + outcomeName + " at " + harness.nanos());
                            }
                        });
    }

    private void awaitEvents(int count) {
        harness.runUntil(() -> events.size() >= count);
    }

    private Siblings read() {
        List<RecordLookup> results = new ArrayList<>();
        harness.engine().read(KEY, results::add);
        return results.getFirst().siblings();
    }

    @Test
    void updatesQueuedDuringASyncShareTheNextSync() {
        send("a", KEY, write("a"));
        awaitEvents(1);
        send("b", KEY, write("b"));
        send("c", OTHER_KEY, write("c"));
        awaitEvents(6);
        assertThat(events)
                .containsExactly(
                        "a applied at 0",
                        "a Durable at " + SYNC_NANOS,
                        "b applied at " + SYNC_NANOS,
                        "c applied at " + SYNC_NANOS,
                        "b Durable at " + 2 * SYNC_NANOS,
                        "c Durable at " + 2 * SYNC_NANOS);
        assertThat(harness.engine().statistics().commits()).isEqualTo(2);
    }

    @Test
    void readDoesNotSeeUnsyncedWrites() {
        send("a", KEY, write("a"));
        awaitEvents(1);
        assertThat(read()).isEqualTo(Siblings.NONE);
        awaitEvents(2);
        assertThat(read().values()).hasSize(1);
    }

    @Test
    void updateInFlightAtACrashNeverCompletes() {
        send("a", KEY, write("a"));
        awaitEvents(1);
        harness.crash();
        while (harness.step()) {}
        assertThat(events).containsExactly("a applied at 0");
    }

    @Test
    void syncFailureOnAFullDiskStoresNothingAndRenewsTheIncarnation() {
        long incarnation = harness.engine().incarnation();
        harness.disk().failSyncs(1);
        send("a", KEY, write("a"));
        awaitEvents(2);
        assertThat(events.getLast()).startsWith("a Failed");
        assertThat(read()).isEqualTo(Siblings.NONE);
        assertThat(harness.engine().incarnation()).isNotEqualTo(incarnation);
        send("b", KEY, write("b"));
        awaitEvents(4);
        assertThat(read().values())
                .extracting(sibling -> sibling.dot().actor().incarnation())
                .containsExactly(harness.engine().incarnation());
    }

    @Test
    void syncThatFailsAfterWritingIsRetriedWithoutDuplicates() {
        harness.disk().failSync(true, () -> events.add("failed"));
        send("a", KEY, write("a"));
        awaitEvents(3);
        assertThat(events)
                .containsExactly("a applied at 0", "failed", "a Durable at " + SYNC_NANOS);
        harness.crash();
        assertThat(read().values()).hasSize(1);
    }

    /**
     * Merging a local dot that the shard never issued makes it take a new incarnation. The next
     * write in the same group exposes that incarnation before it is on disk.
     */
    @Test
    void incarnationExposedBeforeACrashIsNeverReused() {
        Set<Long> exposedIncarnations = new TreeSet<>();
        for (int run = 1; run <= 100; run++) {
            long before = harness.engine().incarnation();
            Dot unissuedDot = new Dot(new Actor(before, 1), 1_000_000L * run);
            Siblings lostWrite =
                    Siblings.NONE.write(
                            CausalContext.EMPTY,
                            new Sibling(unissuedDot, 0, new Content("a/b", new byte[1])));
            send("lost write", OTHER_KEY, new Merge(new ReplicatedRecord(lostWrite, 3), false));
            List<Change> appliedChanges = new ArrayList<>();
            harness.engine()
                    .update(
                            KEY,
                            write("next"),
                            new UpdateListener() {
                                @Override
                                public void onApplied(Change change) {
                                    appliedChanges.add(change);
                                }

                                @Override
                                public void onCompleted(UpdateOutcome outcome) {}
                            });
            harness.runUntil(() -> !appliedChanges.isEmpty());
            assertThat(exposedIncarnations.add(harness.engine().incarnation())).isTrue();
            assertThat(harness.engine().incarnation()).isNotEqualTo(before);
            harness.crash();
            assertThat(exposedIncarnations).doesNotContain(harness.engine().incarnation());
        }
    }

    @Test
    void scansCompleteWithNullWhenTheDiskIsUnreadable() {
        harness.disk().failCursors();
        PartitionId partition = EngineHarness.PARTITIONER.of(KEY);
        List<@Nullable Object> pages = new ArrayList<>();
        harness.engine().scan(new Scan(partition, null, 9, 999), pages::add);
        harness.engine().scan(new Listing(partition, "b", new byte[0], null, 9), pages::add);
        harness.engine().scan(new HintScan(new NodeId("n2"), 0, 9, 999), pages::add);
        harness.engine().scan(new TombstoneScan(partition, null, 9), pages::add);
        harness.runUntil(() -> pages.size() == 4);

        assertThat(pages).containsOnlyNulls();
    }

    @Test
    void failedSyncLeavesTheMerkleTreesUnchanged() {
        send("a", KEY, write("a"));
        awaitEvents(2);
        TreeView before = root();
        harness.disk().failSyncs(1);
        send("b", KEY, write("b"));
        awaitEvents(4);
        assertThat(root()).isEqualTo(before);
        assertThat(before.trusted()).isTrue();
    }

    private TreeView root() {
        List<TreeView> views = new ArrayList<>();
        PartitionId partition = EngineHarness.PARTITIONER.of(KEY);
        harness.engine().readTreeNode(TreeQuery.root(partition, 1), views::add);
        harness.runUntil(() -> !views.isEmpty());
        return views.getFirst();
    }
}
