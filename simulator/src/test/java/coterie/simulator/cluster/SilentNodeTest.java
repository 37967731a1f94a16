package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.shard.Event;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A node stands still, and all connections to it stay: nobody is told. The key's replicas are n1,
 * n2 and n3.
 */
class SilentNodeTest {

    private static final int STILL_MILLIS = 4_000;

    /** What a request takes that waits for nobody who is silent, and some more. */
    private static final int SOON_MILLIS = 30;

    private static final int TIMEOUT_MILLIS = 550;

    private final ClusterTranscript cluster = new ClusterTranscript(5);

    @AfterEach
    void noRuleIsBroken() {
        cluster.rest();
        assertThat(cluster.violations()).isEmpty();
    }

    private void isServedSoon(Runnable request) {
        int before = cluster.served();
        request.run();
        cluster.pass(SOON_MILLIS);
        assertThat(cluster.served()).isEqualTo(before + 1);
    }

    @Test
    void noWriteIsHandedToAReplicaThatHasFallenSilent() {
        cluster.write("n5", "before", 3, 2);
        cluster.rest();

        cluster.stall("n1", STILL_MILLIS);

        for (int i = 0; i < 40; i++) {
            String value = "v" + i;
            isServedSoon(() -> cluster.sloppyWrite("n5", value, 3, 2));
            isServedSoon(() -> cluster.write("n4", value + "'", 3, 2));
        }
    }

    @Test
    void whereNoReplicaSaysThatItIsThereAFallbackTakesTheWrite() {
        cluster.stall("n1", STILL_MILLIS);
        cluster.stall("n2", STILL_MILLIS);
        cluster.stall("n3", STILL_MILLIS);

        cluster.sloppyWrite("n5", "a", 3, 1);
        cluster.pass(TIMEOUT_MILLIS);

        assertThat(cluster.served()).isEqualTo(1);
        assertThat(cluster.count(Event.WRITE_COORDINATED_BY_FALLBACK)).isEqualTo(1);
    }

    @Test
    void whoeverNeedsAllReplicasWaitsForASilentOneOnceAndNotEachTime() {
        cluster.sloppyWrite("n1", "before", 3, 3);
        cluster.rest();
        cluster.stall("n3", STILL_MILLIS);
        cluster.sloppyWrite("n1", "a", 3, 3);
        cluster.pass(TIMEOUT_MILLIS);

        for (int i = 0; i < 20; i++) {
            String value = "b" + i;
            isServedSoon(() -> cluster.sloppyWrite("n1", value, 3, 3));
            isServedSoon(() -> cluster.sloppyRead("n1", 3, 3));
        }
    }

    @Test
    void aListingPassesOverWhoeverFallsSilent() {
        cluster.write("n1", "a", 3, 3);
        cluster.rest();
        cluster.stall("n1", STILL_MILLIS);
        cluster.stall("n2", STILL_MILLIS);
        List<ListOutcome> listed = new ArrayList<>();
        ListRequest request =
                new ListRequest(cluster.key().bucket(), new byte[0], null, 10, 3_000_000_000L);

        cluster.process("n5").node().ordinaryKeys().list(request, listed::add);
        cluster.pass(2 * TIMEOUT_MILLIS + 200);

        assertThat(listed)
                .singleElement()
                .isInstanceOfSatisfying(
                        ListOutcome.Listed.class, keys -> assertThat(keys.keys()).hasSize(1));
    }

    @Test
    void whoeverSpeaksAgainIsAskedAgain() {
        cluster.stall("n3", STILL_MILLIS);
        cluster.sloppyWrite("n1", "a", 3, 3);
        cluster.pass(STILL_MILLIS + SOON_MILLIS);
        int fellBack = cluster.count(Event.WRITE_FELL_BACK);

        isServedSoon(() -> cluster.sloppyWrite("n1", "b", 3, 3));

        assertThat(cluster.count(Event.WRITE_FELL_BACK)).isEqualTo(fellBack);
        assertThat(cluster.durably("n3").siblings().values()).hasSize(1);
    }
}
