package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PurgeBacklogTest {

    private static final NodeId N1 = new NodeId("n1");

    @ParameterizedTest
    @CsvSource({
        "true, true, false, It waits for n3 to return or be removed.",
        "false, true, false, It waits for the ring change to end.",
        "false, false, false, anti-entropy.enabled is false",
        "false, false, true, It waits for repair"
    })
    void noteNamesTheFirstObstacle(
            boolean isMemberDown, boolean isRingChanging, boolean isRepairEnabled, String cause) {
        PurgeBacklog backlog =
                new PurgeBacklog(
                        N1,
                        120_000,
                        Duration.ofMinutes(190),
                        isMemberDown ? List.of("n3") : List.of(),
                        isRingChanging,
                        isRepairEnabled);

        assertThat(backlog.note().orElseThrow())
                .contains("n1 stores 120,000 tombstones, and their purge is 3h overdue.", cause);
    }

    @Test
    void briefOutageGetsNoNote() {
        assertThat(
                        new PurgeBacklog(N1, 1, Duration.ofMinutes(59), List.of("n3"), false, true)
                                .note())
                .isEmpty();
    }
}
