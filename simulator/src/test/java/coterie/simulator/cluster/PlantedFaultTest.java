package coterie.simulator.cluster;

import static coterie.simulator.cluster.Scenario.MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.golden.ExposingSeed;
import coterie.simulator.check.Rule;
import coterie.simulator.run.RingChangeFaultTest;
import coterie.simulator.run.Simulation;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that the simulation detects every planted fault, as a violation of the expected rule. */
class PlantedFaultTest {

    /** The rules that only runs with ring changes can violate. */
    private static EnumSet<Rule> ringChangeRules() {
        return EnumSet.range(Rule.ONE_DECISION, Rule.CHANGES_END);
    }

    /** One of this many seeds must expose the fault. Most faults are exposed within ten. */
    private static final int MAX_SEEDS = 300;

    /** The failures of a run. Some faults are too rarely exposed by an ordinary scenario. */
    enum ScenarioKind {
        ORDINARY,
        /** Nodes are often down. */
        OUTAGES,
        /**
         * Writes miss a replica, and a disk is lost as soon as the previous one has been repaired.
         */
        LOST_DISKS,
        /**
         * Writes miss a replica, and records are corrupted while message loss delays their repair.
         */
        CORRUPTION
    }

    /** A planted fault, and the rule that it must violate. */
    record FaultCase(PlantedFault fault, Rule rule, ScenarioKind scenarioKind) {

        FaultCase(PlantedFault fault, Rule rule) {
            this(fault, rule, ScenarioKind.ORDINARY);
        }

        Scenario scenario(long seed, PlantedFault plantedFault) {
            return switch (scenarioKind) {
                case ORDINARY -> Scenario.of(seed, 0, 0, plantedFault);
                case OUTAGES -> Scenario.withFrequentOutages(seed, plantedFault);
                case LOST_DISKS ->
                        withoutHints(
                                Scenario.of(seed, 3, 1, plantedFault),
                                new Scenario.NetworkFaults(MILLIS / 2, 0.1, 0, 0, 0),
                                new Scenario.NodeFailures(
                                        200 * MILLIS, 0, 100 * MILLIS, 0, 30 * MILLIS));
                case CORRUPTION ->
                        withoutHints(
                                Scenario.of(seed, 3, 1, plantedFault),
                                new Scenario.NetworkFaults(5 * MILLIS, 0.2, 0, 0, 0),
                                new Scenario.NodeFailures(0, 100 * MILLIS, 0, 0, MILLIS));
            };
        }
    }

    private static Scenario withoutHints(
            Scenario base,
            Scenario.NetworkFaults networkFaults,
            Scenario.NodeFailures nodeFailures) {
        return new Scenario(
                base.seed(),
                base.ring(),
                base.shards(),
                base.keys(),
                6,
                300,
                10 * MILLIS,
                4_096,
                100,
                networkFaults,
                nodeFailures,
                LatencyModel.VARIED,
                Scenario.RepairConfig.WITHOUT_HINTS,
                MembershipChurn.NONE,
                base.fault());
    }

    static Stream<FaultCase> faultCases() {
        return Stream.of(
                new FaultCase(PlantedFault.KEEPS_INCARNATION, Rule.DOTS_ARE_UNIQUE),
                new FaultCase(
                        PlantedFault.KEEPS_BIRTH, Rule.NO_WRITE_LOST, ScenarioKind.CORRUPTION),
                new FaultCase(PlantedFault.DROPS_WRITE_BACK, Rule.NO_READ_GOES_BACK),
                new FaultCase(PlantedFault.IGNORES_MERGES, Rule.REPLICAS_CONVERGE),
                new FaultCase(PlantedFault.COUNTS_FALLBACK, Rule.NO_STALE_READ),
                new FaultCase(PlantedFault.ACKNOWLEDGES_EARLY, Rule.ACKNOWLEDGED_IS_DURABLE),
                new FaultCase(PlantedFault.ACKNOWLEDGES_EARLY, Rule.NO_STALE_READ),
                new FaultCase(PlantedFault.MERGES_BY_WALL_CLOCK, Rule.NO_WRITE_LOST),
                new FaultCase(PlantedFault.MERGES_BY_WALL_CLOCK, Rule.NO_NODE_BREAKS),
                new FaultCase(
                        PlantedFault.TRUSTS_UNVERIFIED,
                        Rule.NO_STALE_READ,
                        ScenarioKind.CORRUPTION),
                new FaultCase(PlantedFault.FORGETS_FORWARDED, Rule.NO_SIBLING_INVENTED),
                new FaultCase(PlantedFault.COORDINATES_TWICE, Rule.NO_SIBLING_INVENTED),
                new FaultCase(PlantedFault.DENIES_FORWARDED, Rule.NOTHING_DONE_IS_NOTHING),
                new FaultCase(PlantedFault.INVENTS_EVIDENCE, Rule.EVIDENCE_COUNTS),
                new FaultCase(PlantedFault.RESURRECTS, Rule.SUPERSEDED_IS_GONE),
                new FaultCase(PlantedFault.CLAIMS_UNSEEN, Rule.NO_CONTEXT_OVERREACHES),
                new FaultCase(PlantedFault.FORGETS_CONTEXT, Rule.CONTEXT_IS_HONOURED),
                new FaultCase(PlantedFault.LOSES_TIMERS, Rule.ANSWERED_ONCE),
                new FaultCase(PlantedFault.DELAYS_TIMERS, Rule.ANSWERED_ONCE),
                new FaultCase(PlantedFault.HIDES_KEYS, Rule.LISTING_IS_TRUE),
                new FaultCase(PlantedFault.DROPS_HINTS, Rule.HINTS_END_WELL),
                new FaultCase(PlantedFault.DROPS_HINTS, Rule.NO_WRITE_LOST, ScenarioKind.OUTAGES),
                new FaultCase(
                        PlantedFault.UNCOUNTS_HINTS, Rule.NO_WRITE_LOST, ScenarioKind.OUTAGES),
                new FaultCase(
                        PlantedFault.REMOVES_CHANGED_HINTS,
                        Rule.HINTS_END_WELL,
                        ScenarioKind.OUTAGES),
                new FaultCase(PlantedFault.FORGETS_OWED, Rule.HINTS_END_WELL),
                new FaultCase(PlantedFault.COLLECTS_ON_TIME_ALONE, Rule.NOTHING_COMES_BACK),
                new FaultCase(PlantedFault.SHORTENS_ON_TIME_ALONE, Rule.NOTHING_COMES_BACK),
                new FaultCase(
                        PlantedFault.ANSWERS_UNVERIFIED,
                        Rule.NO_STALE_READ,
                        ScenarioKind.LOST_DISKS),
                new FaultCase(PlantedFault.ACCUSES_BY_ANY_LIFE, Rule.NO_FALSE_ACCUSATION),
                new FaultCase(PlantedFault.TRUSTS_STALE_TREES, Rule.REPLICAS_CONVERGE),
                new FaultCase(PlantedFault.SETTLES_UNPAID, Rule.OWED_IS_PAID),
                new FaultCase(PlantedFault.CLAIMS_COMPARISONS, Rule.OWED_IS_PAID),
                new FaultCase(PlantedFault.DENIES_RECORDS, Rule.REPAIR_COMES_TO_REST));
    }

    @ParameterizedTest
    @MethodSource("faultCases")
    @Tag("ci")
    void plantedFaultViolatesItsRule(FaultCase faultCase) {
        ExposingSeed.find(
                "cluster." + faultCase.fault() + "." + faultCase.rule(),
                MAX_SEEDS,
                seed ->
                        Simulation.run(faultCase.scenario(seed, faultCase.fault()))
                                .violated(faultCase.rule()),
                seed ->
                        assertThat(
                                        Simulation.run(faultCase.scenario(seed, PlantedFault.NONE))
                                                .violations())
                                .isEmpty());
    }

    @Test
    @Tag("ci")
    void aDeleteWithTwoDotsIsDetected() {
        ExposingSeed.find(
                "cluster.COORDINATES_TWICE.delete",
                MAX_SEEDS,
                seed ->
                        Simulation.run(Scenario.of(seed, 0, 0, PlantedFault.COORDINATES_TWICE))
                                .violations()
                                .toString()
                                .contains("more tombstones than deletes"),
                seed ->
                        assertThat(
                                        Simulation.run(Scenario.of(seed, 0, 0, PlantedFault.NONE))
                                                .violations())
                                .isEmpty());
    }

    @Test
    void everyRuleAndEveryFaultHasATestCase() {
        Set<Rule> rules = faultCases().map(FaultCase::rule).collect(Collectors.toSet());
        Set<PlantedFault> faults = faultCases().map(FaultCase::fault).collect(Collectors.toSet());
        faults.add(PlantedFault.NONE);
        RingChangeFaultTest.faultCases()
                .map(RingChangeFaultTest.FaultCase::fault)
                .forEach(faults::add);

        assertThat(rules)
                .containsExactlyInAnyOrderElementsOf(EnumSet.complementOf(ringChangeRules()));
        assertThat(faults).containsExactlyInAnyOrder(PlantedFault.values());
    }
}
