package coterie.advice;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Node;
import coterie.replication.Stage;
import coterie.replication.Troupe;
import coterie.replication.api.Count;
import coterie.replication.api.PutRequest;
import coterie.replication.api.WriteOutcome;
import coterie.replication.message.Request;
import coterie.storage.version.Content;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * On whole nodes in virtual time, where a message, even to its sender, takes 1 ms and a sync 2 ms.
 */
class SamplerTest {

    private final Troupe troupe = new Troupe(3, 8);
    private final Node node = troupe.node("n1");
    private long millis;
    private final Sampler sampler =
            new Sampler(node, node, () -> TimeUnit.MILLISECONDS.toNanos(millis));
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
                        Stage.key(written),
                        new Content("a/b", new byte[bytes]),
                        null,
                        3,
                        new Count.Exactly(w),
                        null,
                        1_000_000_000L),
                outcome -> written += outcome instanceof WriteOutcome.Written ? 1 : 0);
        pass(10);
    }

    @Test
    void aSampleHasTheTimesOfAllReplicasAndWhoHadTheWrite() {
        pass(50); // the disks are busy with the start
        troupe.onArrival((to, message) ->
                !(to.value().equals("n3") && message instanceof Request.Replicate));
        write(2, 1);
        assertThat(sampler.samples()).as("while n3 may still answer").isEmpty();
        troupe.crash("n3");
        pass(10);

        assertThat(written).isEqualTo(1);
        assertThat(sampler.samples())
                .containsExactly(
                        new Sample(
                                3, 2, List.of(2_000L, 4_000L), List.of(2_000L, 2_000L, 2_000L), 2));
    }

    @Test
    void aLargeValueIsNotReadAgain() {
        write(2, Sampler.MAX_VALUE_BYTES + 1);
        assertThat(troupe.said("n1", Request.Read.class)).isEmpty();

        write(2, Sampler.MAX_VALUE_BYTES);
        assertThat(sampler.samples()).hasSize(1);
        assertThat(written).isEqualTo(2);
    }

    @Test
    void onceItHasEnoughItFollowsFewWritesAndKeepsTheLatestForAWhile() {
        while (written < Sampler.ENOUGH_SAMPLES) {
            write(2, 1);
        }
        assertThat(sampler.samples()).hasSize(Sampler.ENOUGH_SAMPLES);

        long since = millis;
        while (millis - since < 20_000) {
            write(2, 1);
        }
        assertThat(sampler.samples().size() - Sampler.ENOUGH_SAMPLES)
                .isBetween(10, 20 * 2 * Sampler.SAMPLES_PER_SECOND);

        for (int i = 0; i < Sampler.MAX_SAMPLES; i++) {
            millis += 1_000;
            write(2, 1);
        }
        assertThat(sampler.samples()).hasSize(Sampler.MAX_SAMPLES);
        millis += TimeUnit.NANOSECONDS.toMillis(Sampler.KEPT_NANOS);
        assertThat(sampler.samples()).isEmpty();
    }
}
