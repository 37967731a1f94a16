package coterie.replication.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LatenciesTest {

    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");

    private final Latencies latencies = new Latencies();

    @Test
    void hedgesAtAboutTheNinetyFifthPercentile() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 10_000; i++) {
            latencies.observe(A, random.nextLong(10_000_000, 110_000_000));
        }
        assertThat(latencies.hedgeAfterNanos(A)).isBetween(90_000_000L, 110_000_000L);
    }

    @Test
    void recoversQuicklyFromATimeOfSlowness() {
        for (int i = 0; i < 1_000; i++) {
            latencies.observe(A, 400_000_000);
        }
        for (int i = 0; i < 2_000; i++) {
            latencies.observe(A, 2_000_000);
        }
        assertThat(latencies.hedgeAfterNanos(A)).isLessThan(10_000_000);
    }

    @Test
    void keepsTheHedgeWithinItsBounds() {
        for (int i = 0; i < 10_000; i++) {
            latencies.observe(A, 1);
            latencies.observe(B, 60_000_000_000L);
        }
        assertThat(latencies.hedgeAfterNanos(A)).isEqualTo(Latencies.MIN_HEDGE_NANOS);
        assertThat(latencies.hedgeAfterNanos(B)).isEqualTo(Latencies.MAX_HEDGE_NANOS);
    }

    @Test
    void whoeverOwesAnAnswerForLongIsSilentAndAskedLast() {
        latencies.observe(A, 3_000_000);
        latencies.observe(B, 5_000_000);
        latencies.asked(A, 0);
        assertThat(order(1_000_000)).containsExactly(A, B);
        assertThat(order(20_000_000)).containsExactly(B, A);
        latencies.asked(A, Latencies.MAX_SILENCE_NANOS - 1);
        assertThat(latencies.isSilent(A, Latencies.MAX_SILENCE_NANOS - 1)).isFalse();
        assertThat(latencies.isSilent(A, Latencies.MAX_SILENCE_NANOS)).isTrue();

        latencies.heard(A, Latencies.MAX_SILENCE_NANOS + 1);

        assertThat(latencies.isSilent(A, 3 * Latencies.MAX_SILENCE_NANOS)).isFalse();
        assertThat(order(3 * Latencies.MAX_SILENCE_NANOS)).containsExactly(A, B);
    }

    @Test
    void anAnswerThatWasLostIsNotWaitedForForEver() {
        latencies.asked(A, 0);
        assertThat(latencies.isSilent(A, Latencies.LOST_RESPONSE_NANOS)).isTrue();
        assertThat(latencies.isSilent(A, Latencies.LOST_RESPONSE_NANOS + 1)).isFalse();
        latencies.asked(A, Latencies.LOST_RESPONSE_NANOS + 1);
        assertThat(latencies.isSilent(A, 2 * Latencies.LOST_RESPONSE_NANOS)).isTrue();
    }

    @Test
    void whoeverAnsweredWithinItsUsualLatencyWasJustHeard() {
        assertThat(latencies.wasJustHeard(A, 0)).as("never").isFalse();
        latencies.heard(A, 0);
        long usual = latencies.hedgeAfterNanos(A);
        assertThat(latencies.wasJustHeard(A, usual)).isTrue();
        assertThat(latencies.wasJustHeard(A, usual + 1)).isFalse();

        latencies.lost(A);

        assertThat(latencies.wasJustHeard(A, 0)).isFalse();
    }

    private List<NodeId> order(long now) {
        return latencies.inOrderOfAsking(List.of(A, B), new NodeId("self"), _ -> true, now);
    }

    @Test
    void ordersPeersByTheirRecentMean() {
        for (int i = 0; i < 100; i++) {
            latencies.observe(A, 5_000_000);
            latencies.observe(B, 3_000_000);
        }
        assertThat(latencies.meanNanos(B)).isLessThan(latencies.meanNanos(A));
    }
}
