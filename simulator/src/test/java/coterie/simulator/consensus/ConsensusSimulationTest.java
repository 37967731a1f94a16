package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.consensus.member.LogEvent;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ConsensusSimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 30);
    private static final Seeds CI_SEEDS = SEEDS.nextRangeEndingAt(1_500);
    private static final int LONG_SEEDS = 20_000;

    /** Events that these runs of correct nodes never produce. {@code PaxosNodeTest} covers them. */
    private static final Set<LogEvent> COVERED_BY_OTHER_TESTS =
            EnumSet.of(
                    LogEvent.FORGED_BALLOT,
                    LogEvent.FORGED_PROPOSAL,
                    LogEvent.IMPOSSIBLE_SLOT,
                    LogEvent.OTHER_GENERATION,
                    LogEvent.GENERATION_ADOPTED,
                    LogEvent.PROPOSALS_FULL);

    private static final Set<LogEvent> PAXOS_ONLY_EVENTS =
            EnumSet.of(
                    LogEvent.UNADMITTED_VOTE,
                    LogEvent.CAMPAIGN_FAILED,
                    LogEvent.ENTRY_ADOPTED,
                    LogEvent.PREPARED_ANEW,
                    LogEvent.ADMISSION_ASKED);

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("consensus")
    void everyRuleHoldsOverManySeeds(LogProtocol protocol) {
        for (long seed : Seeds.fromPropertyOrFirst(LONG_SEEDS)) {

            assertThat(
                            ConsensusSimulation.run(
                                            ConsensusScenario.of(
                                                    protocol, seed, ConsensusFault.NONE))
                                    .violations())
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void everyRuleHoldsAndSeedsCanBeReplayed(LogProtocol protocol) {
        run(protocol, SEEDS);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("ci")
    void everyRuleHoldsAndEveryEventOccursForCiSeeds(LogProtocol protocol) {
        Set<LogEvent> expected = EnumSet.complementOf(EnumSet.copyOf(COVERED_BY_OTHER_TESTS));
        if (protocol != LogProtocol.PAXOS) {
            expected.removeAll(PAXOS_ONLY_EVENTS);
        }

        assertThat(run(protocol, CI_SEEDS)).containsAll(expected);
    }

    /** Returns the events that occurred. */
    private static Set<LogEvent> run(LogProtocol protocol, Seeds seeds) {
        Set<LogEvent> observedEvents = EnumSet.noneOf(LogEvent.class);
        long slots = 0;
        for (long seed : seeds) {
            ConsensusScenario scenario = ConsensusScenario.of(protocol, seed, ConsensusFault.NONE);
            ConsensusSimulation.Result result = ConsensusSimulation.run(scenario);

            assertThat(result.violations()).as("seed %d: %s", seed, scenario).isEmpty();
            if (seeds.isReplayed(seed)) {
                assertThat(ConsensusSimulation.run(scenario).hash())
                        .as("seed %d", seed)
                        .isEqualTo(result.hash());
            }
            observedEvents.addAll(result.events());
            slots += result.slots();
        }
        assertThat(slots).isGreaterThan(10 * seeds.count());
        return observedEvents;
    }
}
