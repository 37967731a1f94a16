package coterie.features.feed;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.FakeEnvironment;
import coterie.replication.LoneShard;
import coterie.ring.NodeId;
import coterie.storage.memory.Quota;
import coterie.storage.row.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WaitersTest {
    private static final Waiters.Topic TOPIC = new Waiters.Topic("b", null, false);

    private final LoneShard shard = new LoneShard(1);
    private final Waiters waiters = new Waiters(shard.context, (_, _) -> {});
    private final List<Integer> replied = new ArrayList<>();

    private static Waiters.RequestId request(int id) {
        return new Waiters.RequestId(new NodeId("n1"), id);
    }

    private void add(int id) {
        assertThat(waiters.add(request(id), TOPIC, null, 60_000, _ -> replied.add(id))).isNotNull();
    }

    /** Returns the number of tasks that the shard runs until all waiters have their reply. */
    private int tasksToWake(int count, int changes) {
        FakeEnvironment environment = (FakeEnvironment) shard.context.environment();
        replied.clear();
        IntStream.range(0, count).forEach(this::add);
        int before = environment.timersFired();
        for (int i = 0; i < changes; i++) {
            waiters.notifyOfVersion(TOPIC, Stamp.NONE);
        }
        shard.fixture.advanceMillis(100);
        assertThat(replied).isEqualTo(IntStream.range(0, count).boxed().toList());
        return environment.timersFired() - before;
    }

    @Test
    void burstOfChangesVisitsEachWaiterOnce() {
        int afterOneChange = tasksToWake(10_000, 1);

        assertThat(tasksToWake(10_000, 100)).isLessThan(2 * afterOneChange);
    }

    @Test
    void waiterCountsInTheMemoryPoolUntilItIsCancelledWokenOrExpired() {
        Quota memory = shard.context.waiterMemory();
        add(1);
        long bytesEach = memory.used();
        add(1);
        add(2);
        assertThat(memory.used()).isPositive().isEqualTo(2 * bytesEach);

        waiters.cancel(request(1));
        assertThat(memory.used()).isEqualTo(bytesEach);
        waiters.notifyOfVersion(TOPIC, Stamp.NONE);
        assertThat(memory.used()).isZero();
        waiters.add(request(3), TOPIC, null, 10, _ -> {});
        shard.fixture.advanceMillis(20);
        assertThat(memory.used()).isZero();
    }

    @Test
    void wokenWaiterCanBeCancelledOrReplacedUntilItsReply() {
        IntStream.range(0, 1_000).forEach(this::add);
        waiters.notifyOfVersion(TOPIC, Stamp.NONE);

        waiters.cancel(request(998));
        add(999);
        shard.settle();

        assertThat(replied).hasSize(998);
        waiters.notifyOfVersion(TOPIC, Stamp.NONE);
        assertThat(replied).hasSize(999).endsWith(999);
        assertThat(waiters.hasWaitersFor(TOPIC)).isFalse();
    }
}
