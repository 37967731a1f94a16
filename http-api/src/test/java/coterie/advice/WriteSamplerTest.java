package coterie.advice;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.node.Node;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.storage.version.Content;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs complete nodes in virtual time. Every message takes 1 ms, including one from a node to
 * itself, and a sync takes 2 ms.
 */
class WriteSamplerTest {

    private final ScriptedCluster cluster = new ScriptedCluster(3, 8);
    private final Node node = cluster.node("n1");
    private long millis;
    private final WriteSampler sampler =
            new WriteSampler(
                    node.ordinaryKeys(), node, () -> TimeUnit.MILLISECONDS.toNanos(millis));
    private int writeCount;

    /** A starting node forwards its writes. */
    @BeforeEach
    void awaitStart() {
        advanceMillis(50);
    }

    private void advanceMillis(int duration) {
        for (int i = 0; i < duration; i++) {
            millis++;
            cluster.advanceMillis(1);
        }
    }

    private void write(int w, int bytes) {
        sampler.put(
                new PutRequest(
                        ShardFixture.key(writeCount),
                        new Content("a/b", new byte[bytes]),
                        null,
                        3,
                        new ReplicaCount.Exactly(w),
                        null,
                        1_000_000_000L),
                outcome -> writeCount += outcome instanceof WriteOutcome.Written ? 1 : 0);
        advanceMillis(10);
    }

    @Test
    void sampleRecordsReplicaLatenciesAndFreshCount() {

        cluster.setMessageFilter((to, message) ->
                !(to.value().equals("n3") && message instanceof WriteRequest.Replicate));
        write(2, 1);
        assertThat(sampler.samples()).as("while n3 may still reply").isEmpty();
        cluster.crash("n3");
        advanceMillis(10);

        assertThat(writeCount).isEqualTo(1);
        assertThat(sampler.samples())
                .containsExactly(
                        new WriteSample(
                                3, 2, List.of(2_000L, 4_000L), List.of(2_000L, 2_000L, 2_000L), 2));
    }

    @Test
    void largeValueIsNotSampled() {
        write(2, WriteSampler.MAX_VALUE_BYTES + 1);
        assertThat(cluster.sentBy("n1", ReplicaRead.class)).isEmpty();

        write(2, WriteSampler.MAX_VALUE_BYTES);
        assertThat(sampler.samples()).hasSize(1);
        assertThat(writeCount).isEqualTo(2);
    }

    @Test
    @Tag("ci")
    void samplerSlowsDownWithEnoughSamplesAndEvictsOldOnes() {
        while (writeCount < WriteSampler.WARM_UP_SAMPLES) {
            write(2, 1);
        }
        assertThat(sampler.samples()).hasSize(WriteSampler.WARM_UP_SAMPLES);

        long startMillis = millis;
        while (millis - startMillis < 20_000) {
            write(2, 1);
        }
        assertThat(sampler.samples().size() - WriteSampler.WARM_UP_SAMPLES)
                .isBetween(10, 20 * 2 * WriteSampler.SAMPLES_PER_SECOND);

        for (int i = 0; i < WriteSampler.MAX_SAMPLES; i++) {
            millis += 1_000;
            write(2, 1);
        }
        assertThat(sampler.samples()).hasSize(WriteSampler.MAX_SAMPLES);
        millis += TimeUnit.NANOSECONDS.toMillis(WriteSampler.RETENTION_NANOS);
        assertThat(sampler.samples()).isEmpty();
    }
}
