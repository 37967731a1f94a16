package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.Seeds;
import coterie.replication.transport.message.HealthMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the {@link SickNodeCheck}. The metadata leader is sick in odd seeds, and a follower in even.
 */
class SickNodeSimulationTest {

    private static final Seeds CI_SEEDS = new Seeds(1, 2);
    private static final int LONG_SEEDS = 10;

    private static void run(Incident incident, Seeds seeds) {
        List<String> misses = new ArrayList<>();
        for (long seed : seeds) {
            new SickNodeCheck(seed, incident, seed % 2 == 1, _ -> false)
                    .run()
                    .forEach(miss -> misses.add("seed " + seed + ": " + miss));
        }
        assertThat(misses).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("ci")
    void clientsDoNotNoticeOneSickNode(Incident incident) {
        run(incident, CI_SEEDS);
    }

    @Test
    @Tag("ci")
    void lostHealthMessagesAreDetected() {
        List<String> misses =
                new SickNodeCheck(1, Incident.HUNG_DISK, true, HealthMessage.class::isInstance)
                        .run();

        assertThat(misses).anyMatch(miss -> miss.contains("is seen as HEALTHY, not DISK_HUNG"));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("ordinary-seeds")
    void clientsDoNotNoticeOneSickNodeForManySeeds(Incident incident) {
        run(incident, Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }
}
