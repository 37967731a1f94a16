package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import coterie.ring.NodeId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a read repairs after its answer, and how much of that may be in progress. */
class ReadRepairTest {

    /** The most repairs of a shard in progress. */
    private static final int MAX_IN_FLIGHT = 256;

    /** The most requests of a shard that wait for late replies. */
    private static final int MAX_LINGERING = 1_024;

    private static final int BEYOND = 40;

    private final ClusterTranscript cluster = new ClusterTranscript(3, false);

    @Test
    void aReplicaThatWasBehindIsRepairedThoughItsReplyCameAfterTheAnswer() {
        leaveBehindN3("a");
        cluster.stall("n2", 100);
        cluster.stall("n3", 300);

        cluster.sloppyRead("n1", 3, 2);
        cluster.pass(200);
        assertThat(cluster.count(Event.READ_REPAIRED)).isZero();
        cluster.pass(300);

        assertThat(cluster.count(Event.READ_REPAIRED)).isEqualTo(1);
        assertThat(cluster.durably("n3").siblings().values()).hasSize(1);
        assertThat(cluster.violations()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, " + MAX_IN_FLIGHT, "1048576, 4"})
    void repairsBeyondTheBoundAreLeftToLaterReads(int padding, int most) {
        leaveBehindN3("a" + ".".repeat(padding));
        cluster.record();

        for (int i = 0; i < most + BEYOND; i++) {
            cluster.sloppyRead("n1", 3, 3);
        }
        cluster.pass(1);
        // What they find out still comes to n1, and what it sends does not arrive.
        cluster.network().cut(new NodeId("n1"), new NodeId("n3"));
        cluster.pass(100);

        long repairs =
                cluster.text("")
                        .lines()
                        .filter(line -> line.contains("n1 → n3") && line.contains("Replicate"))
                        .count();
        assertThat(repairs).isEqualTo(most);

        cluster.mend();
        cluster.pass(20_000);
        cluster.sloppyRead("n1", 3, 3);
        cluster.rest();
        assertThat(cluster.durably("n3").siblings().values()).hasSize(1);
        assertThat(cluster.violations()).isEmpty();
    }

    @Test
    void lateRepliesBeyondTheBoundAreNotWaitedFor() {
        cluster.write("n1", "a", 3, 3);
        cluster.rest();
        int late = cluster.count(Event.LATE_REPLY_IGNORED);
        cluster.stall("n2", 100);
        cluster.stall("n3", 600);

        for (int i = 0; i < MAX_LINGERING + BEYOND; i++) {
            cluster.sloppyRead("n1", 3, 2);
        }
        cluster.pass(800);

        assertThat(cluster.count(Event.LATE_REPLY_IGNORED) - late).isEqualTo(BEYOND);
        assertThat(cluster.violations()).isEmpty();
    }

    private void leaveBehindN3(String value) {
        cluster.cutOff("n3");
        cluster.write("n1", value, 3, 2);
        cluster.rest();
        cluster.mend();
        cluster.rest();
    }
}
