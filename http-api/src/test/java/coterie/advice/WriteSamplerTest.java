package coterie.advice;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Node;
import coterie.replication.ShardFixture;
import coterie.replication.api.PutRequest;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.storage.version.Content;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * On whole nodes in virtual time, where a message, even to its sender, takes 1 ms and a sync 2 ms.
 */
class WriteSamplerTest {

    private final ScriptedCluster troupe = new ScriptedCluster(3, 8);
    private final Node node = troupe.node("n1");
    private long millis;
    private final WriteSampler sampler =
            new WriteSampler(
                    node.ordinaryKeys(), node, () -> TimeUnit.MILLISECONDS.toNanos(millis));
    private int written;

    private void pass(int many) {
        for (int i = 0; i < many; i++) {
            millis++;
            troupe.pass(1);
        }
    }

    private void write(int w, int bytes) {
        sampler.put(
                new PutRequest(
                        ShardFixture.key(written),
                        new Content("a/b", new byte[bytes]),
                        null,
                        3,
                        new ReplicaCount.Exactly(w),
                        null,
                        1_000_000_000L),
                outcome -> written += outcome instanceof WriteOutcome.Written ? 1 : 0);
        pass(10);
    }

    @Test
    void aSampleHasTheTimesOfAllReplicasAndWhoHadTheWrite() {
        pass(50); // the disks are busy with the start
        troupe.onArrival((to, message) ->
                !(to.value().equals("n3") && message instanceof WriteRequest.Replicate));
        write(2, 1);
        assertThat(sampler.samples()).as("while n3 may still answer").isEmpty();
        troupe.crash("n3");
        pass(10);

        assertThat(written).isEqualTo(1);
        assertThat(sampler.samples())
                .containsExactly(
                        new WriteSample(
                                3, 2, List.of(2_000L, 4_000L), List.of(2_000L, 2_000L, 2_000L), 2));
    }

    @Test
    void aLargeValueIsNotReadAgain() {
        write(2, WriteSampler.MAX_VALUE_BYTES + 1);
        assertThat(troupe.said("n1", PeerRequest.Read.class)).isEmpty();

        write(2, WriteSampler.MAX_VALUE_BYTES);
        assertThat(sampler.samples()).hasSize(1);
        assertThat(written).isEqualTo(2);
    }

    @Test
    void onceItHasEnoughItFollowsFewWritesAndKeepsTheLatestForAWhile() {
        while (written < WriteSampler.ENOUGH_SAMPLES) {
            write(2, 1);
        }
        assertThat(sampler.samples()).hasSize(WriteSampler.ENOUGH_SAMPLES);

        long since = millis;
        while (millis - since < 20_000) {
            write(2, 1);
        }
        assertThat(sampler.samples().size() - WriteSampler.ENOUGH_SAMPLES)
                .isBetween(10, 20 * 2 * WriteSampler.SAMPLES_PER_SECOND);

        for (int i = 0; i < WriteSampler.MAX_SAMPLES; i++) {
            millis += 1_000;
            write(2, 1);
        }
        assertThat(sampler.samples()).hasSize(WriteSampler.MAX_SAMPLES);
        millis += TimeUnit.NANOSECONDS.toMillis(WriteSampler.KEPT_NANOS);
        assertThat(sampler.samples()).isEmpty();
    }
}
