package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.simulator.cluster.LinkFaultCheck.Case;
import coterie.simulator.cluster.LinkFaultCheck.Fault;
import coterie.simulator.cluster.LinkFaultCheck.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the {@link LinkFaultCheck}. */
class LinkFaultSimulationTest {

    @ParameterizedTest
    @CsvSource({
        "CLOSED_PORT, FOLLOWER, 3",
        "CLOSED_PORT, LEADER, 3",
        "ONE_WAY_TO_PEER, LEADER, 5",
        "BROKEN_LINK, LEADER, 3"
    })
    void aConnectedMajorityStaysAvailable(Fault fault, Role role, int voters) {
        assertThat(new LinkFaultCheck(new Case(fault, role, voters, false, 1)).run()).isEmpty();
    }

    @Test
    @Tag("ci")
    void aConnectedMajorityStaysAvailableForEveryFaultAndRole() {
        run(new Seeds(1, 1));
    }

    @Test
    @Tag("long")
    @Tag("consensus")
    void aConnectedMajorityStaysAvailableForManySeeds() {
        run(Seeds.fromPropertyOrFirst(10));
    }

    @ParameterizedTest
    @Tag("ci")
    @CsvSource({"CLOSED_PORT, FOLLOWER", "BROKEN_LINK, LEADER"})
    void electionsWithoutAPreVoteAreDetected(Fault fault, Role role) {
        assertThat(new LinkFaultCheck(new Case(fault, role, 3, true, 1)).run())
                .anyMatch(
                        failure -> failure.matches("the leader does not settle|.* lost its lease"));
    }

    private static void run(Seeds seeds) {
        List<String> failures = new ArrayList<>();
        for (long seed : seeds) {
            for (Case test : drawCases(new SplittableRandom(seed))) {
                List<String> found = new LinkFaultCheck(test).run();
                if (!found.isEmpty()) {
                    failures.add("seed " + seed + ", " + test + ": " + found);
                }
            }
        }
        assertThat(String.join("\n", failures)).isEmpty();
    }

    private static List<Case> drawCases(SplittableRandom random) {
        List<Case> cases = new ArrayList<>();
        for (Fault fault : Fault.values()) {
            for (Role role : Role.values()) {
                for (int voters : List.of(3, 5)) {
                    cases.add(new Case(fault, role, voters, false, random.nextInt(1_000_000)));
                }
            }
        }
        return cases;
    }
}
