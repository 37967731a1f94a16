package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.repair.hint.HintAges;
import coterie.replication.shard.Event;
import coterie.replication.transport.message.Gossip;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.SharedRecord;
import coterie.storage.Slot;
import coterie.storage.StoreHint;
import coterie.storage.table.ShardTable;
import coterie.storage.version.Tombstone;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a node tells of its oldest hint, and how the collection of tombstones waits for it. */
class OldestHintTest {

    private static final Slot HINT = new Slot.Hint(new NodeId("n3"), ShardFixture.key(0));

    private final ShardFixture stage = new ShardFixture(3, 8);

    private long told() {
        int before = stage.said(ShardFixture.ONE, Gossip.Pong.class).size();
        stage.one()
                .node()
                .peerListener()
                .received(
                        ShardFixture.TWO,
                        new Gossip.Ping(before, ShardFixture.EPOCH, 0, List.of()));
        stage.pass(1);
        List<Gossip.Pong> pongs = stage.said(ShardFixture.ONE, Gossip.Pong.class);
        assertThat(pongs).hasSize(before + 1);
        return pongs.getLast().oldestHintMillis();
    }

    private void keepHint() {
        stage.one()
                .engine()
                .update(
                        HINT,
                        new StoreHint(new SharedRecord(ShardFixture.written(1), 3), true),
                        _ -> {});
        stage.pass(100);
    }

    @Test
    void aNodeWithoutHintsSaysSo() {
        assertThat(told()).isEqualTo(Gossip.Pong.NO_HINT);
    }

    @Test
    void aNodeTellsTheAgeOfItsOldestHint() {
        told();
        keepHint();
        stage.pass(9_900);

        assertThat(told()).isBetween(9_990L, 10_010L + HintAges.TOLERANCE_MILLIS);
        stage.pass(10_000);
        assertThat(told()).isBetween(19_990L, 20_010L + HintAges.TOLERANCE_MILLIS);
    }

    @Test
    void aNodeWithAHintFromBeforeItsStartDoesNotKnowItsAge() {
        told();
        keepHint();
        stage.restartOne();

        assertThat(told()).isEqualTo(HintAges.UNKNOWN);
    }

    @Test
    void aTombstoneIsCollectedOnceNobodyHasAHintFromBefore() {
        ShardFixture two = deletedAndCompared();
        TombstoneCollector collector = two.one().shard().tombstones();

        // The other's oldest hint is from before the comparison, however often it says so.
        for (int second = 0; second < 120; second++) {
            long ageMillis = two.nowNanos() / 1_000_000;
            hear(two, ageMillis);
            two.pass(1_000);
        }
        assertThat(two.diskOfOne().found(ShardTable.RECORDS)).hasSize(1);
        for (int second = 0; second < 120; second++) {
            hear(two, HintAges.UNKNOWN);
            two.pass(1_000);
        }
        assertThat(two.diskOfOne().found(ShardTable.RECORDS)).hasSize(1);

        for (int second = 0; second < 120; second++) {
            hear(two, HintAges.UNKNOWN - 1);
            two.pass(1_000);
        }
        assertThat(two.diskOfOne().found(ShardTable.RECORDS))
                .as("an age beyond all clocks")
                .hasSize(1);

        hear(two, HintAges.NONE);
        collector.heardOldestHint(ShardFixture.TWO, two.nowNanos(), HintAges.NONE);
        two.pass(10_000);
        assertThat(two.diskOfOne().found(ShardTable.RECORDS)).isEmpty();
        assertThat(two.count(Event.TOMBSTONE_COLLECTED)).isEqualTo(2);
    }

    private static void hear(ShardFixture two, long ageOfTwosMillis) {
        for (ShardFixture.Actors actors : List.of(two.one(), two.two())) {
            TombstoneCollector collector = actors.shard().tombstones();
            collector.heardOldestHint(ShardFixture.ONE, two.nowNanos(), HintAges.NONE);
            collector.heardOldestHint(ShardFixture.TWO, two.nowNanos(), ageOfTwosMillis);
        }
    }

    /** A cluster of two that hold the same tombstone, have compared notes, and begin to collect. */
    private static ShardFixture deletedAndCompared() {
        ShardFixture two = new ShardFixture(2, 8);
        Key key = ShardFixture.key(0);
        for (ShardFixture.Actors actors : List.of(two.one(), two.two())) {
            two.store(actors, key, ShardFixture.written(1, Tombstone.TOMBSTONE));
        }
        for (ShardFixture.Actors actors : List.of(two.one(), two.two())) {
            actors.shard().antiEntropy().startRound(1);
            two.pass(1_000);
            actors.shard().tombstones().start();
        }
        assertThat(two.count(Event.EXCHANGE_VERIFIED)).isEqualTo(16);
        return two;
    }
}
