package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Basic Paxos, leases and gossip, over as many seeds as the long runs of the log have. */
class SmallProtocolsTest {
    private static final int SEEDS = 20_000;

    private static LongStream seeds() {
        return LongStream.rangeClosed(1, SEEDS);
    }

    private static int valuesLearned(long seed, ConsensusFault fault) {
        ProcessSimulation stage = new ProcessSimulation(seed, .15, 1, 60);
        BasicPaxos paxos = new BasicPaxos(stage, 200, fault);
        for (String value : List.of("x", "y", "z")) {
            paxos.propose(value);
            stage.pass(stage.random().nextInt(80));
        }
        stage.crash((stage.random().nextBoolean() ? "a" : "p") + stage.random().nextInt(1, 4));
        stage.pass(60_000);
        return paxos.learned().size();
    }

    @Test
    void basicPaxosChoosesExactlyOneValueAndNeedsBothOfItsRulesForThat() {
        assertThat(seeds().filter(seed -> valuesLearned(seed, ConsensusFault.NONE) != 1)).isEmpty();
        for (ConsensusFault fault :
                List.of(ConsensusFault.IGNORES_ACCEPTED, ConsensusFault.ACCEPTS_BELOW_PROMISE)) {
            assertThat(seeds().anyMatch(seed -> valuesLearned(seed, fault) > 1))
                    .as("%s", fault)
                    .isTrue();
        }
    }

    private static LeaseSimulation troubled(long seed, boolean isFenced) {
        ProcessSimulation stage = new ProcessSimulation(seed, .1, 1, 100);
        return new LeaseSimulation(stage, isFenced)
                .run(
                        stage.random().nextDouble(.5, 1.5),
                        stage.random().nextLong(2 * LeaseSimulation.TTL_MILLIS));
    }

    @Test
    void aLeaseNeedsATokenOnlyWhereClocksOrPausesBetrayIt() {
        assertThat(seeds().filter(seed -> !troubled(seed, true).isInOrder())).isEmpty();
        assertThat(seeds().limit(100).filter(seed -> troubled(seed, true).writers() > 1))
                .hasSizeGreaterThan(30);
        assertThat(seeds().anyMatch(seed -> !troubled(seed, false).isInOrder())).isTrue();
        assertThat(seeds().limit(1_000))
                .allMatch(seed ->
                        new LeaseSimulation(new ProcessSimulation(seed, .1, 1, 100), false)
                                .run(1, 0)
                                .isInOrder());
    }

    private static double mean(
            Epidemic.Kind kind, Epidemic.Way way, ToIntFunction<Epidemic.Outcome> figure) {
        return seeds().limit(20)
                .mapToInt(seed -> figure.applyAsInt(new Epidemic(kind, way, 1_000, 0, seed).run()))
                .average()
                .orElseThrow();
    }

    /**
     * Pittel (1987) has log2 n + ln n + O(1) rounds for push; the rumour leaves the share s =
     * exp(-(3 - 3s)), 6 %.
     */
    @Test
    void gossipSpreadsAsThePapersSay() {
        double push = mean(Epidemic.Kind.ANTI_ENTROPY, Epidemic.Way.PUSH, Epidemic.Outcome::rounds);
        double both =
                mean(Epidemic.Kind.ANTI_ENTROPY, Epidemic.Way.PUSH_PULL, Epidemic.Outcome::rounds);

        assertThat(push).isBetween(16.9, 19.0);
        assertThat(mean(Epidemic.Kind.ANTI_ENTROPY, Epidemic.Way.PULL, Epidemic.Outcome::rounds))
                .isStrictlyBetween(both, push);
        assertThat(mean(Epidemic.Kind.RUMOUR, Epidemic.Way.PUSH, Epidemic.Outcome::ignorant))
                .isBetween(25.0, 70.0);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("consensus")
    void antiEntropyReachesAllSoonDespiteLoss(Epidemic.Way way) {
        assertThat(
                        seeds().mapToObj(seed ->
                                new Epidemic(Epidemic.Kind.ANTI_ENTROPY, way, 10, .2, seed).run()))
                .allMatch(outcome -> outcome.ignorant() == 0 && outcome.rounds() < 40);
    }
}
