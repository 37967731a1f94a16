package coterie.simulator.cluster;

import static coterie.simulator.cluster.Scenario.MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each mistake that is built in on purpose must be found, by the checker whose business it is. */
class PlantedFaultTest {

    /** What can be broken only where the ring changes. */
    private static EnumSet<Rule> ofRings() {
        return EnumSet.range(Rule.ONE_DECISION, Rule.CHANGES_END);
    }

    /** One of so many seeds must show the mistake; most mistakes show within ten. */
    private static final int SEEDS = 100;

    /** What goes on in a run. Some mistakes take much bad luck in an ordinary one. */
    enum Plot {
        ORDINARY,
        /** Nodes are away all the time. */
        ABSENCES,
        /** Writes miss a replica, and the next disk is lost as soon as the last is refilled. */
        LOST_DISKS,
        /** Writes miss a replica, and records rot while the network hinders their repair. */
        ROT
    }

    /** A mistake, and the rule that it must be seen to break. */
    record Pair(PlantedFault fault, Rule rule, Plot plot) {

        Pair(PlantedFault fault, Rule rule) {
            this(fault, rule, Plot.ORDINARY);
        }

        Scenario scenario(long seed, PlantedFault mistake) {
            return switch (plot) {
                case ORDINARY -> Scenario.of(seed, 0, 0, mistake);
                case ABSENCES -> Scenario.ofAbsences(seed, mistake);
                case LOST_DISKS ->
                        withoutHints(
                                Scenario.of(seed, 3, 1, mistake),
                                new Scenario.NetworkFaults(MILLIS / 2, 0.1, 0, 0, 0),
                                new Scenario.NodeFailures(
                                        200 * MILLIS, 0, 100 * MILLIS, 0, 30 * MILLIS));
                case ROT ->
                        withoutHints(
                                Scenario.of(seed, 3, 1, mistake),
                                new Scenario.NetworkFaults(5 * MILLIS, 0.2, 0, 0, 0),
                                new Scenario.NodeFailures(0, 100 * MILLIS, 0, 0, MILLIS));
            };
        }
    }

    private static Scenario withoutHints(
            Scenario usual, Scenario.NetworkFaults weather, Scenario.NodeFailures troubles) {
        return new Scenario(
                usual.seed(),
                usual.ring(),
                usual.shards(),
                usual.keys(),
                6,
                300,
                10 * MILLIS,
                4_096,
                100,
                weather,
                troubles,
                LatencyModel.VARIED,
                Scenario.RepairConfig.WITHOUT_HINTS,
                MembershipChurn.NONE,
                usual.fault());
    }

    static Stream<Pair> pairs() {
        return Stream.of(
                new Pair(PlantedFault.KEEPS_INCARNATION, Rule.DOTS_ARE_UNIQUE),
                new Pair(PlantedFault.KEEPS_BIRTH, Rule.NO_WRITE_LOST, Plot.ROT),
                new Pair(PlantedFault.DROPS_WRITE_BACK, Rule.NO_READ_GOES_BACK),
                new Pair(PlantedFault.IGNORES_MERGES, Rule.REPLICAS_CONVERGE),
                new Pair(PlantedFault.COUNTS_FALLBACK, Rule.NO_STALE_READ),
                new Pair(PlantedFault.ACKNOWLEDGES_EARLY, Rule.ACKNOWLEDGED_IS_DURABLE),
                new Pair(PlantedFault.ACKNOWLEDGES_EARLY, Rule.NO_STALE_READ),
                new Pair(PlantedFault.MERGES_BY_WALL_CLOCK, Rule.NO_WRITE_LOST),
                new Pair(PlantedFault.MERGES_BY_WALL_CLOCK, Rule.NO_NODE_BREAKS),
                new Pair(PlantedFault.TRUSTS_UNVERIFIED, Rule.NO_STALE_READ, Plot.ROT),
                new Pair(PlantedFault.FORGETS_FORWARDED, Rule.NO_SIBLING_INVENTED),
                new Pair(PlantedFault.DENIES_FORWARDED, Rule.NOTHING_DONE_IS_NOTHING),
                new Pair(PlantedFault.INVENTS_EVIDENCE, Rule.EVIDENCE_COUNTS),
                new Pair(PlantedFault.RESURRECTS, Rule.SUPERSEDED_IS_GONE),
                new Pair(PlantedFault.CLAIMS_UNSEEN, Rule.NO_CONTEXT_OVERREACHES),
                new Pair(PlantedFault.FORGETS_CONTEXT, Rule.CONTEXT_IS_HONOURED),
                new Pair(PlantedFault.LOSES_TIMERS, Rule.ANSWERED_ONCE),
                new Pair(PlantedFault.DELAYS_TIMERS, Rule.ANSWERED_ONCE),
                new Pair(PlantedFault.HIDES_KEYS, Rule.LISTING_IS_TRUE),
                new Pair(PlantedFault.DROPS_HINTS, Rule.HINTS_END_WELL),
                new Pair(PlantedFault.DROPS_HINTS, Rule.NO_WRITE_LOST, Plot.ABSENCES),
                new Pair(PlantedFault.UNCOUNTS_HINTS, Rule.NO_WRITE_LOST, Plot.ABSENCES),
                new Pair(PlantedFault.REMOVES_CHANGED_HINTS, Rule.HINTS_END_WELL, Plot.ABSENCES),
                new Pair(PlantedFault.FORGETS_OWED, Rule.HINTS_END_WELL),
                new Pair(PlantedFault.COLLECTS_ON_TIME_ALONE, Rule.NOTHING_COMES_BACK),
                new Pair(PlantedFault.SHORTENS_ON_TIME_ALONE, Rule.NOTHING_COMES_BACK),
                new Pair(PlantedFault.ANSWERS_UNVERIFIED, Rule.NO_STALE_READ, Plot.LOST_DISKS),
                new Pair(PlantedFault.ACCUSES_BY_ANY_LIFE, Rule.NO_FALSE_ACCUSATION),
                new Pair(PlantedFault.TRUSTS_STALE_TREES, Rule.REPLICAS_CONVERGE),
                new Pair(PlantedFault.SETTLES_UNPAID, Rule.OWED_IS_PAID),
                new Pair(PlantedFault.CLAIMS_COMPARISONS, Rule.OWED_IS_PAID),
                new Pair(PlantedFault.DENIES_RECORDS, Rule.REPAIR_COMES_TO_REST));
    }

    @ParameterizedTest
    @MethodSource("pairs")
    @Tag("ci")
    void isFoundByItsChecker(Pair pair) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            Simulation.Result faulty = Simulation.run(pair.scenario(seed, pair.fault()));

            if (faulty.broke(pair.rule())) {
                Simulation.Result sound = Simulation.run(pair.scenario(seed, PlantedFault.NONE));
                assertThat(sound.violations())
                        .as("seed %d without %s", seed, pair.fault())
                        .isEmpty();
                return;
            }
        }
        assertThat(false).as("%s within %d seeds", pair, SEEDS).isTrue();
    }

    @Test
    void everyRuleAndEveryMistakeHasItsTest() {
        Set<Rule> rules = pairs().map(Pair::rule).collect(Collectors.toSet());
        Set<PlantedFault> faults = pairs().map(Pair::fault).collect(Collectors.toSet());
        faults.add(PlantedFault.NONE);
        RingChangeFaultTest.mistakes().map(RingChangeFaultTest.Mistake::fault).forEach(faults::add);

        assertThat(rules).containsExactlyInAnyOrderElementsOf(EnumSet.complementOf(ofRings()));
        assertThat(faults).containsExactlyInAnyOrder(PlantedFault.values());
    }
}
