package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.NodeMessage.HealthMessage;
import coterie.cluster.testkit.Seeds;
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

    private static final int LONG_SEEDS = 30;

    private static void run(Incident incident, Seeds seeds) {
        List<String> misses = new ArrayList<>();
        for (long seed : seeds) {
            new SickNodeCheck(seed, incident, seed % 2 == 1, _ -> false)
                    .run()
                    .forEach(miss -> misses.add("seed " + seed + ": " + miss));
        }
        assertThat(misses).isEmpty();
    }

    /** The other faults of one node are in the {@link SicknessMatrix}, or in the next test. */
    @ParameterizedTest
    @EnumSource(
            names = {
                "FAILED_DISK",
                "CRASH",
                "NEW_DISK",
                "REPLACEMENT",
                "RESTART",
                "JOIN",
                "ALL_DISKS_SLOW"
            })
    @Tag("ci")
    void clientsDoNotNoticeASickLeader(Incident incident) {
        run(incident, new Seeds(1, 1));
    }

    @ParameterizedTest
    @EnumSource(names = {"STUTTER", "LEAVE", "JOIN_WITH_FAILED_DISK"})
    @Tag("ci")
    void clientsDoNotNoticeASickFollower(Incident incident) {
        run(incident, new Seeds(2, 2));
    }

    @Test
    @Tag("ci")
    void lostHealthMessagesAreDetected() {
        List<String> misses =
                new SickNodeCheck(1, Incident.FAILED_DISK, true, HealthMessage.class::isInstance)
                        .run();

        assertThat(misses)
                .anyMatch(miss -> miss.contains("is seen as HEALTHY, not DISK_FAILED"))
                .anyMatch(miss -> miss.contains("through healthy nodes were slow"));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("sick-nodes")
    void clientsDoNotNoticeOneSickNodeForManySeeds(Incident incident) {
        run(incident, Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }
}
