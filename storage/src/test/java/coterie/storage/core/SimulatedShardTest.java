package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Change;
import coterie.storage.CoordinatedWrite;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.HintScan;
import coterie.storage.Listing;
import coterie.storage.Merge;
import coterie.storage.RecordLookup;
import coterie.storage.Scan;
import coterie.storage.SharedRecord;
import coterie.storage.TombstoneScan;
import coterie.storage.Update;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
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

/** When things become durable, and what a crash leaves of them: seen in virtual time. */
class SimulatedShardTest {

    private static final Key KEY = EngineProbe.key("k");
    private static final Key OTHER = EngineProbe.key("other");
    private static final long SYNC = SimulatedHarness.SYNC_NANOS;

    private final SimulatedHarness harness = new SimulatedHarness(EngineHarness.Bounds.WIDE);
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
                            public void merged(Change change) {
                                events.add(name + " merged at " + harness.nanos());
                            }

                            @Override
                            public void completed(UpdateOutcome outcome) {
                                String how = outcome.getClass().getSimpleName();
                                events.add(name + " " + how + " at " + harness.nanos());
                            }
                        });
    }

    private void await(int count) {
        harness.runUntil(() -> events.size() >= count);
    }

    private Siblings read() {
        List<RecordLookup> heard = new ArrayList<>();
        harness.engine().read(KEY, heard::add);
        return heard.getFirst().siblings();
    }

    @Test
    void oneSyncServesAllThatWaitedWhileTheLastOneRan() {
        send("a", KEY, write("a"));
        await(1);
        send("b", KEY, write("b"));
        send("c", OTHER, write("c"));
        await(6);
        assertThat(events)
                .containsExactly(
                        "a merged at 0",
                        "a Durable at " + SYNC,
                        "b merged at " + SYNC,
                        "c merged at " + SYNC,
                        "b Durable at " + 2 * SYNC,
                        "c Durable at " + 2 * SYNC);
        assertThat(harness.engine().statistics().commits()).isEqualTo(2);
    }

    @Test
    void aReadShowsNothingThatACrashCouldTakeBack() {
        send("a", KEY, write("a"));
        await(1);
        assertThat(read()).isEqualTo(Siblings.NONE);
        await(2);
        assertThat(read().values()).hasSize(1);
    }

    @Test
    void whoWasNotAnsweredBeforeACrashIsNotAnsweredAfterIt() {
        send("a", KEY, write("a"));
        await(1);
        harness.crash();
        while (harness.step()) {}
        assertThat(events).containsExactly("a merged at 0");
    }

    @Test
    void aSyncThatFailsForWantOfRoomStoresNothingAndRenewsTheIncarnation() {
        long incarnation = harness.engine().incarnation();
        harness.disk().failSyncs(1);
        send("a", KEY, write("a"));
        await(2);
        assertThat(events.getLast()).startsWith("a Failed");
        assertThat(read()).isEqualTo(Siblings.NONE);
        assertThat(harness.engine().incarnation()).isNotEqualTo(incarnation);
        send("b", KEY, write("b"));
        await(4);
        assertThat(read().values())
                .extracting(sibling -> sibling.dot().actor().incarnation())
                .containsExactly(harness.engine().incarnation());
    }

    @Test
    void aSyncThatStoresWhatItSaysItDidNotIsMadeAgain() {
        harness.disk().failSync(true, () -> events.add("failed"));
        send("a", KEY, write("a"));
        await(3);
        assertThat(events).containsExactly("a merged at 0", "failed", "a Durable at " + SYNC);
        harness.crash();
        assertThat(read().values()).hasSize(1);
    }

    /**
     * A dot of another life makes the shard take a new incarnation, under which the next write of
     * the same group is shown before anything of it is on disk.
     */
    @Test
    void anIncarnationThatWasShownAndLostIsNeverUsedAgain() {
        Set<Long> shown = new TreeSet<>();
        for (int life = 1; life <= 100; life++) {
            long before = harness.engine().incarnation();
            Dot unknown = new Dot(new Actor(before, 1), 1_000_000L * life);
            Siblings forgotten =
                    Siblings.NONE.write(
                            CausalContext.EMPTY,
                            new Sibling(unknown, 0, new Content("a/b", new byte[1])));
            send("forgotten", OTHER, new Merge(new SharedRecord(forgotten, 3), false));
            List<Change> merged = new ArrayList<>();
            harness.engine()
                    .update(
                            KEY,
                            write("next"),
                            new UpdateListener() {
                                @Override
                                public void merged(Change change) {
                                    merged.add(change);
                                }

                                @Override
                                public void completed(UpdateOutcome outcome) {}
                            });
            harness.runUntil(() -> !merged.isEmpty());
            assertThat(shown.add(harness.engine().incarnation())).isTrue();
            assertThat(harness.engine().incarnation()).isNotEqualTo(before);
            harness.crash();
            assertThat(shown).doesNotContain(harness.engine().incarnation());
        }
    }

    @Test
    void whoeverAsksForAPageIsAnsweredThoughTheDiskCannotBeRead() {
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
    void aSyncThatFailsLeavesTheTreesAsTheyWere() {
        send("a", KEY, write("a"));
        await(2);
        TreeView before = root();
        harness.disk().failSyncs(1);
        send("b", KEY, write("b"));
        await(4);
        assertThat(root()).isEqualTo(before);
        assertThat(before.trusted()).isTrue();
    }

    private TreeView root() {
        List<TreeView> views = new ArrayList<>();
        PartitionId partition = EngineHarness.PARTITIONER.of(KEY);
        harness.engine().tree(TreeQuery.root(partition, 1), views::add);
        harness.runUntil(() -> !views.isEmpty());
        return views.getFirst();
    }
}
