package coterie.replication.simulation;

import static coterie.replication.simulation.Scenario.MILLIS;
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
class FaultTest {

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
    record Pair(Fault fault, Rule rule, Plot plot) {

        Pair(Fault fault, Rule rule) {
            this(fault, rule, Plot.ORDINARY);
        }

        Scenario scenario(long seed, Fault mistake) {
            return switch (plot) {
                case ORDINARY -> Scenario.of(seed, 0, 0, mistake);
                case ABSENCES -> Scenario.ofAbsences(seed, mistake);
                case LOST_DISKS ->
                        withoutHints(
                                Scenario.of(seed, 3, 1, mistake),
                                new Scenario.Weather(MILLIS / 2, 0.1, 0, 0, 0),
                                new Scenario.Troubles(
                                        200 * MILLIS, 0, 100 * MILLIS, 0, 30 * MILLIS));
                case ROT ->
                        withoutHints(
                                Scenario.of(seed, 3, 1, mistake),
                                new Scenario.Weather(5 * MILLIS, 0.2, 0, 0, 0),
                                new Scenario.Troubles(0, 100 * MILLIS, 0, 0, MILLIS));
            };
        }
    }

    private static Scenario withoutHints(
            Scenario usual, Scenario.Weather weather, Scenario.Troubles troubles) {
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
                Pace.VARIED,
                Scenario.Upkeep.WITHOUT_HINTS,
                Turnover.NONE,
                usual.fault());
    }

    static Stream<Pair> pairs() {
        return Stream.of(
                new Pair(Fault.KEEPS_INCARNATION, Rule.DOTS_ARE_UNIQUE),
                new Pair(Fault.KEEPS_BIRTH, Rule.NO_WRITE_LOST, Plot.ROT),
                new Pair(Fault.DROPS_WRITE_BACK, Rule.NO_READ_GOES_BACK),
                new Pair(Fault.IGNORES_MERGES, Rule.REPLICAS_CONVERGE),
                new Pair(Fault.COUNTS_FALLBACK, Rule.NO_STALE_READ),
                new Pair(Fault.ACKNOWLEDGES_EARLY, Rule.ACKNOWLEDGED_IS_DURABLE),
                new Pair(Fault.ACKNOWLEDGES_EARLY, Rule.NO_STALE_READ),
                new Pair(Fault.MERGES_BY_WALL_CLOCK, Rule.NO_WRITE_LOST),
                new Pair(Fault.MERGES_BY_WALL_CLOCK, Rule.NO_NODE_BREAKS),
                new Pair(Fault.TRUSTS_UNVERIFIED, Rule.NO_STALE_READ, Plot.ROT),
                new Pair(Fault.FORGETS_FORWARDED, Rule.NO_SIBLING_INVENTED),
                new Pair(Fault.DENIES_FORWARDED, Rule.NOTHING_DONE_IS_NOTHING),
                new Pair(Fault.INVENTS_EVIDENCE, Rule.EVIDENCE_COUNTS),
                new Pair(Fault.RESURRECTS, Rule.SUPERSEDED_IS_GONE),
                new Pair(Fault.CLAIMS_UNSEEN, Rule.NO_CONTEXT_OVERREACHES),
                new Pair(Fault.FORGETS_CONTEXT, Rule.CONTEXT_IS_HONOURED),
                new Pair(Fault.LOSES_TIMERS, Rule.ANSWERED_ONCE),
                new Pair(Fault.DELAYS_TIMERS, Rule.ANSWERED_ONCE),
                new Pair(Fault.HIDES_KEYS, Rule.LISTING_IS_TRUE),
                new Pair(Fault.DROPS_HINTS, Rule.HINTS_END_WELL),
                new Pair(Fault.DROPS_HINTS, Rule.NO_WRITE_LOST, Plot.ABSENCES),
                new Pair(Fault.UNCOUNTS_HINTS, Rule.NO_WRITE_LOST, Plot.ABSENCES),
                new Pair(Fault.REMOVES_CHANGED_HINTS, Rule.HINTS_END_WELL, Plot.ABSENCES),
                new Pair(Fault.FORGETS_OWED, Rule.HINTS_END_WELL),
                new Pair(Fault.COLLECTS_ON_TIME_ALONE, Rule.NOTHING_COMES_BACK),
                new Pair(Fault.SHORTENS_ON_TIME_ALONE, Rule.NOTHING_COMES_BACK),
                new Pair(Fault.ANSWERS_UNVERIFIED, Rule.NO_STALE_READ, Plot.LOST_DISKS),
                new Pair(Fault.ACCUSES_BY_ANY_LIFE, Rule.NO_FALSE_ACCUSATION),
                new Pair(Fault.TRUSTS_STALE_TREES, Rule.REPLICAS_CONVERGE),
                new Pair(Fault.SETTLES_UNPAID, Rule.OWED_IS_PAID),
                new Pair(Fault.CLAIMS_COMPARISONS, Rule.OWED_IS_PAID),
                new Pair(Fault.DENIES_RECORDS, Rule.REPAIR_COMES_TO_REST));
    }

    @ParameterizedTest
    @MethodSource("pairs")
    @Tag("ci")
    void isFoundByItsChecker(Pair pair) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            Simulation.Result faulty = Simulation.run(pair.scenario(seed, pair.fault()));

            if (faulty.broke(pair.rule())) {
                Simulation.Result sound = Simulation.run(pair.scenario(seed, Fault.NONE));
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
        Set<Fault> faults = pairs().map(Pair::fault).collect(Collectors.toSet());
        faults.add(Fault.NONE);
        RingChangeFaultTest.mistakes().map(RingChangeFaultTest.Mistake::fault).forEach(faults::add);

        assertThat(rules).containsExactlyInAnyOrderElementsOf(EnumSet.complementOf(ofRings()));
        assertThat(faults).containsExactlyInAnyOrder(Fault.values());
    }
}
