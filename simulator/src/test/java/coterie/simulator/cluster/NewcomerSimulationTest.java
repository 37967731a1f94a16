package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.simulator.cluster.NewcomerCheck.Change;
import coterie.simulator.cluster.NewcomerCheck.Fate;
import coterie.simulator.cluster.NewcomerCheck.Moment;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node without data cannot cause an outage. {@link NewcomerCheck} states the law. */
class NewcomerSimulationTest {

    @Test
    void joinWaitsForAMemberThatIsDown() {
        assertThat(new NewcomerCheck(1, Change.JOIN, Fate.CRASH, Moment.BEFORE).run()).isEmpty();
    }

    @Test
    void leaderStepsBackFromAChangeThatStopsRequests() {
        assertThat(new NewcomerCheck(2, Change.ACTIVATION, Fate.CRASH, Moment.SWITCHING).run())
                .isEmpty();
    }

    @Test
    void standbysThatAreKnownToBeDownGetNoPartitions() {
        assertThat(new NewcomerCheck(90, Change.ACTIVATION, Fate.CRASH, Moment.BEFORE).run())
                .isEmpty();
    }

    @Test
    void memberThatCannotReachTheStandbysKeepsItsLease() {
        assertThat(new NewcomerCheck(99, Change.ACTIVATION, Fate.BROKEN_LINK, Moment.BEFORE).run())
                .isEmpty();
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void noChangeCausesAnOutageForManySeeds() {
        List<String> violations = new ArrayList<>();
        for (long seed : Seeds.fromPropertyOrFirst(153)) {
            List<Case> cases = cases();
            Case next = cases.get((int) (seed % cases.size()));
            new NewcomerCheck(seed, next.change(), next.fate(), next.moment())
                    .run()
                    .forEach(violation ->
                            violations.add("seed %s, %s: %s".formatted(seed, next, violation)));
        }

        assertThat(violations).isEmpty();
    }

    private record Case(Change change, Fate fate, Moment moment) {}

    private static List<Case> cases() {
        List<Case> cases = new ArrayList<>();
        for (Change change : Change.values()) {
            boolean hasNewcomers = change != Change.LEAVE && change != Change.WEIGHT;
            for (Fate fate : hasNewcomers ? List.of(Fate.values()) : List.of(Fate.HEALTHY)) {
                for (Moment moment : Moment.values()) {
                    cases.add(new Case(change, fate, moment));
                }
            }
        }
        return cases;
    }
}
