package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.environment.Event;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A node stalls while its connections stay open, so its peers are not notified. The key's replicas
 * are n1, n2 and n3.
 */
class StalledNodeTest {

    private static final int STALL_MILLIS = 4_000;

    /** Enough for a request that does not wait for a stalled node. */
    private static final int FAST_RESPONSE_MILLIS = 30;

    private static final int TIMEOUT_MILLIS = 550;

    private final ClusterTranscript cluster = new ClusterTranscript(5);

    @AfterEach
    void assertNoViolations() {
        cluster.settle();
        assertThat(cluster.violations()).isEmpty();
    }

    private void assertSucceedsQuickly(Runnable request) {
        int before = cluster.successCount();
        request.run();
        cluster.advanceMillis(FAST_RESPONSE_MILLIS);
        assertThat(cluster.successCount()).isEqualTo(before + 1);
    }

    @Test
    void writeIsNotForwardedToStalledReplica() {
        cluster.write("n5", "before", 3, 2);
        cluster.settle();

        cluster.stall("n1", STALL_MILLIS);

        for (int i = 0; i < 40; i++) {
            String value = "v" + i;
            assertSucceedsQuickly(() -> cluster.sloppyWrite("n5", value, 3, 2));
            assertSucceedsQuickly(() -> cluster.write("n4", value + "'", 3, 2));
        }
    }

    @Test
    void fallbackCoordinatesWriteWhenAllReplicasAreStalled() {
        cluster.stall("n1", STALL_MILLIS);
        cluster.stall("n2", STALL_MILLIS);
        cluster.stall("n3", STALL_MILLIS);

        cluster.sloppyWrite("n5", "a", 3, 1);
        cluster.advanceMillis(TIMEOUT_MILLIS);

        assertThat(cluster.successCount()).isEqualTo(1);
        assertThat(cluster.eventCount(Event.WRITE_COORDINATED_BY_FALLBACK)).isEqualTo(1);
    }

    @Test
    void onlyFirstSloppyRequestWaitsForStalledReplica() {
        cluster.sloppyWrite("n1", "before", 3, 3);
        cluster.settle();
        cluster.stall("n3", STALL_MILLIS);
        cluster.sloppyWrite("n1", "a", 3, 3);
        cluster.advanceMillis(TIMEOUT_MILLIS);

        for (int i = 0; i < 20; i++) {
            String value = "b" + i;
            assertSucceedsQuickly(() -> cluster.sloppyWrite("n1", value, 3, 3));
            assertSucceedsQuickly(() -> cluster.sloppyRead("n1", 3, 3));
        }
    }

    @Test
    void listingSkipsStalledReplicas() {
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        cluster.stall("n1", STALL_MILLIS);
        cluster.stall("n2", STALL_MILLIS);
        List<ListOutcome> outcomes = new ArrayList<>();
        ListRequest request =
                new ListRequest(
                        cluster.key().bucket(),
                        new byte[0],
                        null,
                        10,
                        null,
                        null,
                        Quorum.Kind.SLOPPY,
                        3_000_000_000L,
                        ListRequest.Purpose.BROWSE);

        cluster.process("n5").node().ordinaryKeys().list(request, outcomes::add);
        cluster.advanceMillis(2 * TIMEOUT_MILLIS + 200);

        assertThat(outcomes)
                .singleElement()
                .isInstanceOfSatisfying(
                        ListOutcome.Listed.class, keys -> assertThat(keys.keys()).hasSize(1));
    }

    @Test
    void replicaIsUsedAgainAfterItsStallEnds() {
        cluster.stall("n3", STALL_MILLIS);
        cluster.sloppyWrite("n1", "a", 3, 3);
        cluster.advanceMillis(STALL_MILLIS + FAST_RESPONSE_MILLIS);
        int fallbacksBefore = cluster.eventCount(Event.WRITE_FELL_BACK);

        assertSucceedsQuickly(() -> cluster.sloppyWrite("n1", "b", 3, 3));

        assertThat(cluster.eventCount(Event.WRITE_FELL_BACK)).isEqualTo(fallbacksBefore);
        assertThat(cluster.durableRecord("n3").siblings().values()).hasSize(1);
    }
}
