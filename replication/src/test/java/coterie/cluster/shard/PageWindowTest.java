package coterie.cluster.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.scan.Scan;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class PageWindowTest {

    private static final int BYTES_PER_SECOND = 1_000;
    private static final int PAGES = 5;

    private final ShardFixture fixture = new ShardFixture(2, 2, BYTES_PER_SECOND);
    private final ShardContext shard = fixture.n1().context();
    private final PageWindow window = PageWindow.forRoundTrips(shard);
    private final List<Integer> handled = new ArrayList<>();
    private final List<Integer> read = new ArrayList<>();
    private final Deque<Runnable> inFlight = new ArrayDeque<>();
    private boolean shouldContinue = true;

    private void scan(int number, long bytesPerPage) {
        PartitionId partition = PartitionId.of(number);
        fixture.storeAll(fixture.n1(), fixture.keysOf(partition, PAGES));
        window.<Scan.Entry, Key>scan(
                after -> new Scan(partition, after, 1, Long.MAX_VALUE),
                () -> shouldContinue,
                (page, onDone) -> {
                    long _ = shard.budget().spend(bytesPerPage);
                    page.entries().forEach(_ -> handled.add(number));
                    inFlight.add(onDone);
                },
                () -> read.add(number));
    }

    private void finishPages() {
        for (fixture.advanceMillis(10); !inFlight.isEmpty(); fixture.advanceMillis(10)) {
            assertThat(inFlight).hasSizeLessThanOrEqualTo(PageWindow.PAGES_IN_ONE_REGION);
            inFlight.remove().run();
        }
    }

    @Test
    void scansTakeTurnsWithinTheLimit() {
        scan(0, 0);
        fixture.advanceMillis(10);
        assertThat(inFlight).hasSize(PageWindow.PAGES_IN_ONE_REGION);
        scan(1, 0);

        finishPages();

        assertThat(handled).containsExactly(0, 0, 0, 1, 0, 1, 0, 1, 1, 1);
        assertThat(read).containsExactly(0, 1);
    }

    @Test
    void pageWaitsUntilTheOneBeforeIsPaidFor() {
        scan(0, 10 * BYTES_PER_SECOND);

        fixture.advanceMillis(8_000);
        assertThat(handled).hasSize(1);

        fixture.advanceMillis(3_000);
        assertThat(handled).hasSize(2);
    }

    @Test
    void scanAlonePausesOnlyAsItsHandlerSaysAndEndsAfterTheLastPause() {
        PartitionId partition = PartitionId.of(0);
        fixture.storeAll(fixture.n1(), fixture.keysOf(partition, PAGES));
        long _ = shard.budget().spend(100 * BYTES_PER_SECOND);
        List<Boolean> isLastPage = new ArrayList<>();
        PageWindow.<Scan.Entry, Key>scanAlone(
                shard,
                after -> new Scan(partition, after, PAGES - 1, Long.MAX_VALUE),
                () -> true,
                (page, next) -> {
                    isLastPage.add(page.resumeAfter() == null);
                    next.accept(1_000_000_000L);
                },
                () -> read.add(0));

        fixture.advanceMillis(500);
        assertThat(isLastPage).containsExactly(false);

        fixture.advanceMillis(1_000);
        assertThat(isLastPage).containsExactly(false, true);
        assertThat(read).isEmpty();

        fixture.advanceMillis(1_000);
        assertThat(read).containsExactly(0);
    }

    @Test
    void scanThatEndsEarlyLeavesTheWindowToOthers() {
        shouldContinue = false;
        for (int i = 0; i <= PageWindow.PAGES_IN_ONE_REGION; i++) {
            scan(0, 0);
        }
        fixture.advanceMillis(10);

        assertThat(handled).isEmpty();
        assertThat(read).hasSize(PageWindow.PAGES_IN_ONE_REGION + 1);
    }
}
