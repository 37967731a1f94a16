package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.storage.CoordinatedWrite;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.Merge;
import coterie.storage.SharedRecord;
import coterie.storage.SiblingLimits;
import coterie.storage.Slot;
import coterie.storage.StoreHint;
import coterie.storage.Update;
import coterie.storage.UpdateOutcome;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Small updates of large records: a group holds each record whole, so few share a sync. */
class GroupSizeTest {
    private static final int VALUE_BYTES = 1 << 20;
    private static final int RECORDS_OF_A_GROUP = (int) UpdateQueue.MAX_BATCH_BYTES / VALUE_BYTES;
    private static final int KEYS = 2 * RECORDS_OF_A_GROUP + 1;
    private static final SharedRecord LARGE = record(1, VALUE_BYTES);
    private static final SharedRecord SMALL = record(2, 1);

    /** A write that leaves one more sibling. */
    private static final Update BESIDE =
            new CoordinatedWrite(
                    null,
                    new Content("a/b", new byte[1]),
                    0,
                    3,
                    new SiblingLimits(100, 2 * VALUE_BYTES));

    private final SimulatedHarness shard =
            new SimulatedHarness(new EngineHarness.Bounds(KEYS, 1L << 30, 1L << 30));

    private static Slot own(int key) {
        return new Slot.Own(EngineProbe.key("k" + key));
    }

    private static Slot hint(int key) {
        return new Slot.Hint(new NodeId("n2"), EngineProbe.key("k" + key));
    }

    private static SharedRecord record(int actor, int valueBytes) {
        Dot dot = new Dot(new Actor(actor, 1), 1);
        Sibling sibling = new Sibling(dot, 0, new Content("a/b", new byte[valueBytes]));
        return new SharedRecord(Siblings.NONE.write(CausalContext.EMPTY, sibling), 3);
    }

    /** Queues the update for all keys at once, and returns how many of them each group took. */
    private List<Integer> groupsOf(IntFunction<Slot> slot, Update update) {
        List<Integer> durable = new ArrayList<>();
        Map<Long, Integer> byTime = new TreeMap<>();
        for (int i = 0; i < KEYS; i++) {
            int key = i;
            shard.engine()
                    .update(
                            slot.apply(key),
                            update,
                            outcome -> {
                                assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
                                durable.add(key);
                                byTime.merge(shard.nanos(), 1, Integer::sum);
                            });
        }
        shard.runUntil(() -> durable.size() == KEYS);
        assertThat(durable).isEqualTo(IntStream.range(0, KEYS).boxed().toList());
        return List.copyOf(byTime.values());
    }

    @Test
    void aGroupEndsWithTheRecordsThatItWrites() {
        groupsOf(GroupSizeTest::own, new Merge(LARGE, false));

        assertThat(groupsOf(GroupSizeTest::own, new Merge(SMALL, false)))
                .containsExactly(RECORDS_OF_A_GROUP, RECORDS_OF_A_GROUP, 1);
    }

    /** Each is there as bytes and as a record. */
    @Test
    void aGroupEndsWithTheHintsThatItWrites() {
        groupsOf(GroupSizeTest::hint, new StoreHint(LARGE, true));

        int half = RECORDS_OF_A_GROUP / 2;
        assertThat(groupsOf(GroupSizeTest::hint, new StoreHint(SMALL, true)))
                .containsExactly(half, half, half, half, 1);
    }

    @Test
    void eachWriteOfOneLargeHintCountsSinceItHasACopyOfItsOwn() {
        groupsOf(GroupSizeTest::hint, new StoreHint(LARGE, true));

        assertThat(groupsOf(_ -> hint(0), BESIDE))
                .containsExactly(RECORDS_OF_A_GROUP - 1, RECORDS_OF_A_GROUP - 1, 3);
    }

    /** They need no sync, so the queue shows how many a turn has taken. */
    @Test
    void recordsThatAreKeptAsTheyAreCountToo() {
        groupsOf(GroupSizeTest::own, new Merge(LARGE, false));
        groupsOf(GroupSizeTest::own, new Merge(SMALL, false));
        UpdateQueue queue = ((Engine) shard.engine()).queue();
        for (int key = 0; key < KEYS; key++) {
            shard.engine().update(own(key), new Merge(SMALL, false), _ -> {});
        }

        shard.runUntil(() -> queue.size() < KEYS);

        assertThat(queue.size()).isEqualTo(KEYS - RECORDS_OF_A_GROUP);
    }

    @Test
    void writesOfOneLargeRecordStillShareAGroup() {
        groupsOf(GroupSizeTest::own, new Merge(LARGE, false));

        assertThat(groupsOf(_ -> own(0), BESIDE)).containsExactly(KEYS);
    }
}
