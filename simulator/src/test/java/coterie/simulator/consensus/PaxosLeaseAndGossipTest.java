package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.ring.property.Property;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests basic Paxos, leases and gossip. */
class PaxosLeaseAndGossipTest {
    private static final int SEEDS = Property.share(20_000);

    private static LongStream seeds() {
        return Seeds.fromPropertyOrFirst(SEEDS).stream();
    }

    private static int valuesLearned(long seed, ConsensusFault fault) {
        ProcessSimulation simulation = new ProcessSimulation(seed, .15, 1, 60);
        BasicPaxos paxos = new BasicPaxos(simulation, 200, fault);
        for (String value : List.of("x", "y", "z")) {
            paxos.propose(value);
            simulation.advanceMillis(simulation.random().nextInt(80));
        }
        simulation.crash(
                (simulation.random().nextBoolean() ? "a" : "p")
                        + simulation.random().nextInt(1, 4));
        simulation.advanceMillis(60_000);
        return paxos.learnedValues().size();
    }

    @Test
    void basicPaxosChoosesExactlyOneValueUnlessAFaultIsPlanted() {
        assertThat(seeds().filter(seed -> valuesLearned(seed, ConsensusFault.NONE) != 1)).isEmpty();
        for (ConsensusFault fault :
                List.of(ConsensusFault.IGNORES_ACCEPTED, ConsensusFault.ACCEPTS_BELOW_PROMISE)) {
            assertThat(seeds().anyMatch(seed -> valuesLearned(seed, fault) > 1))
                    .as("%s", fault)
                    .isTrue();
        }
    }

    private static LeaseSimulation runWithDriftAndPause(long seed, boolean isFenced) {
        ProcessSimulation simulation = new ProcessSimulation(seed, .1, 1, 100);
        return new LeaseSimulation(simulation, isFenced)
                .run(
                        simulation.random().nextDouble(.5, 1.5),
                        simulation.random().nextLong(2 * LeaseSimulation.TTL_MILLIS));
    }

    @Test
    void leaseNeedsFencingTokenOnlyUnderClockDriftOrPauses() {
        assertThat(
                        seeds().filter(seed ->
                                !runWithDriftAndPause(seed, true).areWritesInLeaseOrder()))
                .isEmpty();
        assertThat(
                        seeds().limit(100)
                                .filter(seed -> runWithDriftAndPause(seed, true).writerCount() > 1))
                .hasSizeGreaterThan(30);
        assertThat(
                        seeds().anyMatch(seed ->
                                !runWithDriftAndPause(seed, false).areWritesInLeaseOrder()))
                .isTrue();
        assertThat(seeds().limit(1_000))
                .allMatch(seed ->
                        new LeaseSimulation(new ProcessSimulation(seed, .1, 1, 100), false)
                                .run(1, 0)
                                .areWritesInLeaseOrder());
    }

    private static double mean(
            Epidemic.Kind kind,
            Epidemic.Direction direction,
            ToIntFunction<Epidemic.Outcome> metric) {
        return seeds().limit(20)
                .mapToInt(seed ->
                        metric.applyAsInt(new Epidemic(kind, direction, 1_000, 0, seed).run()))
                .average()
                .orElseThrow();
    }

    /**
     * Push needs log2 n + ln n + O(1) rounds (Pittel, 1987). A pushed rumour misses the share s of
     * nodes that solves s = exp(-(3 - 3s)), about 6%.
     */
    @Test
    @Tag("ci")
    void gossipMatchesPublishedResults() {
        double pushRounds =
                mean(Epidemic.Kind.ANTI_ENTROPY, Epidemic.Direction.PUSH, Epidemic.Outcome::rounds);
        double pushPullRounds =
                mean(
                        Epidemic.Kind.ANTI_ENTROPY,
                        Epidemic.Direction.PUSH_PULL,
                        Epidemic.Outcome::rounds);

        assertThat(pushRounds).isBetween(16.9, 19.0);
        assertThat(
                        mean(
                                Epidemic.Kind.ANTI_ENTROPY,
                                Epidemic.Direction.PULL,
                                Epidemic.Outcome::rounds))
                .isStrictlyBetween(pushPullRounds, pushRounds);
        assertThat(
                        mean(
                                Epidemic.Kind.RUMOUR,
                                Epidemic.Direction.PUSH,
                                Epidemic.Outcome::uninformedNodes))
                .isBetween(25.0, 70.0);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("consensus")
    void antiEntropyReachesAllNodesQuicklyDespiteMessageLoss(Epidemic.Direction direction) {
        assertThat(
                        seeds().mapToObj(seed ->
                                new Epidemic(Epidemic.Kind.ANTI_ENTROPY, direction, 10, .2, seed)
                                        .run()))
                .allMatch(outcome -> outcome.uninformedNodes() == 0 && outcome.rounds() < 40);
    }
}
