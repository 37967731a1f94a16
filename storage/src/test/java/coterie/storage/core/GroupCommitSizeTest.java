package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.core.memtable.UpdateQueue;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Merge;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateOutcome;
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

/**
 * Tests the size limit of a group commit. Even a small update keeps its entire record in memory, so
 * only a few updates of large records can share a sync.
 */
class GroupCommitSizeTest {
    private static final int VALUE_BYTES = 1 << 20;
    private static final int RECORDS_PER_GROUP = (int) UpdateQueue.MAX_BATCH_BYTES / VALUE_BYTES;
    private static final int KEYS = 2 * RECORDS_PER_GROUP + 1;
    private static final ReplicatedRecord LARGE_RECORD = record(1, VALUE_BYTES);
    private static final ReplicatedRecord SMALL_RECORD = record(2, 1);

    private static final Update ADD_SIBLING =
            new CoordinatedWrite(
                    null,
                    new Content("a/b", new byte[1]),
                    0,
                    3,
                    new SiblingLimits(100, 2 * VALUE_BYTES));

    private final SimulatedHarness shard =
            new SimulatedHarness(new EngineHarness.Bounds(KEYS, 1L << 30, 1L << 30));

    private static Slot recordSlot(int key) {
        return new Slot.LocalReplica(EngineProbe.key("k" + key));
    }

    private static Slot hintSlot(int key) {
        return new Slot.Hint(new NodeId("n2"), EngineProbe.key("k" + key));
    }

    private static ReplicatedRecord record(int actor, int valueBytes) {
        Dot dot = new Dot(new Actor(actor, 1), 1);
        Sibling sibling = new Sibling(dot, 0, new Content("a/b", new byte[valueBytes]));
        return new ReplicatedRecord(Siblings.NONE.write(CausalContext.EMPTY, sibling), 3);
    }

    /** Queues the update for all keys at once, and returns the number of updates in each group. */
    private List<Integer> updateAllAndGetGroupSizes(IntFunction<Slot> slot, Update update) {
        List<Integer> durableKeys = new ArrayList<>();
        Map<Long, Integer> countByCompletionTime = new TreeMap<>();
        for (int i = 0; i < KEYS; i++) {
            int key = i;
            shard.engine()
                    .update(
                            slot.apply(key),
                            update,
                            outcome -> {
                                assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
                                durableKeys.add(key);
                                countByCompletionTime.merge(shard.nanos(), 1, Integer::sum);
                            });
        }
        shard.runUntil(() -> durableKeys.size() == KEYS);
        assertThat(durableKeys).isEqualTo(IntStream.range(0, KEYS).boxed().toList());
        return List.copyOf(countByCompletionTime.values());
    }

    @Test
    void groupIsLimitedByTheSizeOfItsResultingRecords() {
        updateAllAndGetGroupSizes(GroupCommitSizeTest::recordSlot, new Merge(LARGE_RECORD, false));

        assertThat(
                        updateAllAndGetGroupSizes(
                                GroupCommitSizeTest::recordSlot, new Merge(SMALL_RECORD, false)))
                .containsExactly(RECORDS_PER_GROUP, RECORDS_PER_GROUP, 1);
    }

    /** Each hint counts twice, because it is in memory both encoded and decoded. */
    @Test
    void groupIsLimitedByTheSizeOfItsResultingHints() {
        updateAllAndGetGroupSizes(GroupCommitSizeTest::hintSlot, new StoreHint(LARGE_RECORD, true));

        int half = RECORDS_PER_GROUP / 2;
        assertThat(
                        updateAllAndGetGroupSizes(
                                GroupCommitSizeTest::hintSlot, new StoreHint(SMALL_RECORD, true)))
                .containsExactly(half, half, half, half, 1);
    }

    @Test
    void eachWriteToTheSameLargeHintCountsTowardsTheLimit() {
        updateAllAndGetGroupSizes(GroupCommitSizeTest::hintSlot, new StoreHint(LARGE_RECORD, true));

        assertThat(updateAllAndGetGroupSizes(_ -> hintSlot(0), ADD_SIBLING))
                .containsExactly(RECORDS_PER_GROUP - 1, RECORDS_PER_GROUP - 1, 3);
    }

    /**
     * Unchanged records need no sync, so the test infers the group's size from the queue's length.
     */
    @Test
    void unchangedRecordsCountTowardsTheLimit() {
        updateAllAndGetGroupSizes(GroupCommitSizeTest::recordSlot, new Merge(LARGE_RECORD, false));
        updateAllAndGetGroupSizes(GroupCommitSizeTest::recordSlot, new Merge(SMALL_RECORD, false));
        UpdateQueue queue = ((Engine) shard.engine()).queue();
        for (int key = 0; key < KEYS; key++) {
            shard.engine().update(recordSlot(key), new Merge(SMALL_RECORD, false), _ -> {});
        }

        shard.runUntil(() -> queue.size() < KEYS);

        assertThat(queue.size()).isEqualTo(KEYS - RECORDS_PER_GROUP);
    }

    @Test
    void writesOfOneLargeRecordStillShareAGroup() {
        updateAllAndGetGroupSizes(GroupCommitSizeTest::recordSlot, new Merge(LARGE_RECORD, false));

        assertThat(updateAllAndGetGroupSizes(_ -> recordSlot(0), ADD_SIBLING))
                .containsExactly(KEYS);
    }
}
