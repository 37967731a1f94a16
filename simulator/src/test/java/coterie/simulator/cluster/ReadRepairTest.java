package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.ring.NodeId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests read repair after the client's response, and its concurrency limits. */
class ReadRepairTest {

    /** The maximum number of concurrent read repairs per shard. */
    private static final int MAX_IN_FLIGHT = 256;

    /** The maximum number of requests per shard that wait for late replies. */
    private static final int MAX_AWAITING_LATE_REPLIES = 1_024;

    private static final int REQUESTS_OVER_LIMIT = 40;

    private final ClusterTranscript cluster = new ClusterTranscript(3, false);

    @Test
    void staleReplicaIsRepairedEvenIfItRepliesAfterTheResponse() {
        writeWithoutN3("a");
        cluster.stall("n2", 100);
        cluster.stall("n3", 300);

        cluster.sloppyRead("n1", 3, 2);
        cluster.advanceMillis(200);
        assertThat(cluster.eventCount(Event.READ_REPAIRED)).isZero();
        cluster.advanceMillis(300);

        assertThat(cluster.eventCount(Event.READ_REPAIRED)).isEqualTo(1);
        assertThat(cluster.durableRecord("n3").siblings().values()).hasSize(1);
        assertThat(cluster.violations()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, " + MAX_IN_FLIGHT, "1048576, 4"})
    void repairsOverTheLimitAreLeftToLaterReads(int padding, int limit) {
        writeWithoutN3("a" + ".".repeat(padding));
        cluster.startRecording();

        for (int i = 0; i < limit + REQUESTS_OVER_LIMIT; i++) {
            cluster.sloppyRead("n1", 3, 3);
        }
        cluster.advanceMillis(1);
        // Replies from n3 still reach n1, but n1's repairs are lost, and so stay in flight.
        cluster.network().block(new NodeId("n1"), new NodeId("n3"));
        cluster.advanceMillis(100);

        long repairs =
                cluster.render("")
                        .lines()
                        .filter(line -> line.contains("n1 → n3") && line.contains("Replicate"))
                        .count();
        assertThat(repairs).isEqualTo(limit);

        cluster.healNetwork();
        cluster.advanceMillis(20_000);
        cluster.sloppyRead("n1", 3, 3);
        cluster.settle();
        assertThat(cluster.durableRecord("n3").siblings().values()).hasSize(1);
        assertThat(cluster.violations()).isEmpty();
    }

    @Test
    void lateRepliesOverTheLimitAreIgnored() {
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        int ignoredBefore = cluster.eventCount(Event.LATE_REPLY_IGNORED);
        cluster.stall("n2", 100);
        cluster.stall("n3", 600);

        for (int i = 0; i < MAX_AWAITING_LATE_REPLIES + REQUESTS_OVER_LIMIT; i++) {
            cluster.sloppyRead("n1", 3, 2);
            cluster.advanceMillis(0); // or the reads would share one operation
        }
        cluster.advanceMillis(800);

        assertThat(cluster.eventCount(Event.LATE_REPLY_IGNORED) - ignoredBefore)
                .isEqualTo(REQUESTS_OVER_LIMIT);
        assertThat(cluster.violations()).isEmpty();
    }

    private void writeWithoutN3(String value) {
        cluster.isolate("n3");
        cluster.write("n1", value, 3, 2);
        cluster.settle();
        cluster.healNetwork();
        cluster.settle();
    }
}
