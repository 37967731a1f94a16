package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.simulator.cluster.MigrationCheck.Situation;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the {@link MigrationCheck}. */
class MigrationSimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 2);
    private static final Seeds CI_SEEDS = SEEDS.nextRangeEndingAt(17);
    private static final int LONG_SEEDS = 200;

    @Test
    void oldClustersServeOnlyAfterTheirMigration() {
        var _ = run(SEEDS);
    }

    @Test
    @Tag("ci")
    void oldClustersServeOnlyAfterTheirMigrationInEverySituation() {
        assertThat(run(CI_SEEDS)).containsExactly(Situation.values());
    }

    @Test
    @Tag("ci")
    void runsAreDeterministic() {
        assertThat(new MigrationCheck(1).run()).isEqualTo(new MigrationCheck(1).run());
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void oldClustersServeOnlyAfterTheirMigrationForManySeeds() {
        var _ = run(Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }

    /** Returns the situations that came about. */
    private static Set<Situation> run(Seeds seeds) {
        Set<Situation> reached = EnumSet.noneOf(Situation.class);
        List<String> failures = new ArrayList<>();
        for (long seed : seeds) {
            MigrationCheck.Result result = new MigrationCheck(seed).run();
            reached.add(result.reached());
            if (!result.failures().isEmpty()) {
                failures.add(
                        "seed %s, %s: %s".formatted(seed, result.reached(), result.failures()));
            }
        }
        assertThat(String.join("\n", failures)).isEmpty();
        return reached;
    }
}
