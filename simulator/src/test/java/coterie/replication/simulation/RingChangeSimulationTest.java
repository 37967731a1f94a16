package coterie.replication.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.simulation.LogProtocol;
import coterie.simulator.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Rings that change at random, while clients work and everything else befalls the cluster, too. */
class RingChangeSimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 1);
    private static final Seeds CI_SEEDS = SEEDS.followingUpTo(8);
    private static final int CHANGES = 4;
    private static final int LONG_SEEDS = 200;
    private static final int MANY_CHANGES = 50;

    /**
     * Seeds that found faults once: a hint of few copies brought to a node that had come to stand
     * further back; a leaver that, told to stay, had forgotten whom its hints were for; a fallback
     * that had become a primary and was named as a fallback all the same; and an epoch that only a
     * crash had brought to a disk.
     */
    private static final List<Long> ONCE_BROKEN =
            List.of(
                    12L, 131L, 232L, 383L, 415L, 494L, 589L, 691L, 774L, 833L, 1129L, 1133L, 1241L,
                    1313L, 1317L, 1404L, 1615L, 1951L);

    @Test
    void keepsEveryRuleThroughChangesOfTheRingAndDoesTheSameEachTime() {
        runTwice(SEEDS);
    }

    @Test
    @Tag("ci")
    void keepsEveryRuleAndDoesTheSameEachTimeInTheRemainingSeeds() {
        runTwice(CI_SEEDS);
    }

    private static void runTwice(Seeds seeds) {
        for (long seed : seeds) {
            Scenario scenario = Scenario.ofChanges(seed, CHANGES, Fault.NONE);

            Simulation.Result once = Simulation.run(scenario);
            Simulation.Result again = Simulation.run(scenario);

            assertThat(once.violations()).as("seed %d", seed).isEmpty();
            assertThat(again.traceHash()).as("seed %d", seed).isEqualTo(once.traceHash());
            assertThat(once.membership().epoch().value()).isGreaterThan(CHANGES);
        }
    }

    @Test
    @Tag("ci")
    void keepsEveryRuleWhereAFaultWasFoundOnce() {
        for (long seed : ONCE_BROKEN) {
            Scenario scenario = Scenario.ofChanges(seed, CHANGES, Fault.NONE);

            assertThat(Simulation.run(scenario).violations()).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void keepsEveryRuleThroughChangesOfTheRingOverManySeeds() {
        for (long seed : Seeds.ofLongRun(LONG_SEEDS)) {
            Scenario scenario = Scenario.ofChanges(seed, CHANGES, Fault.NONE);

            assertThat(Simulation.run(scenario).violations()).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void losesNothingThroughFiftyChangesInARow() {
        Scenario scenario = Scenario.ofChanges(1, MANY_CHANGES, Fault.NONE);

        assertThat(Simulation.run(scenario).violations()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"RAFT", "ZAB"})
    @Tag("ci")
    void keepsTheSameRulesOverAnotherLog(LogProtocol log) {
        keepsEveryRule(log, new Seeds(1, CI_SEEDS.last()));
    }

    @ParameterizedTest
    @EnumSource(names = {"RAFT", "ZAB"})
    @Tag("long")
    @Tag("ring-changes")
    void keepsTheSameRulesOverAnotherLogOverManySeeds(LogProtocol log) {
        keepsEveryRule(log, Seeds.ofLongRun(LONG_SEEDS));
    }

    private static void keepsEveryRule(LogProtocol log, Seeds seeds) {
        for (long seed : seeds) {
            Simulation.Result result =
                    Simulation.run(Scenario.ofChanges(seed, CHANGES, Fault.NONE, log));

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            assertThat(seed > CI_SEEDS.last() || result.membership().epoch().value() > CHANGES)
                    .isTrue();
        }
    }
}
