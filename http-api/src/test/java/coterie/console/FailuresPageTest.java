package coterie.console;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.status.Health;
import coterie.manual.ManualPage;
import coterie.node.safety.Finding;
import coterie.ring.NodeId;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Checks the one incident of {@code docs/failures.md} that {@code RunbooksTest} cannot cause on a
 * real disk.
 */
class FailuresPageTest {

    @Test
    void thePageQuotesTheReasonForAFailedDisk() {
        Finding failed = new Finding.SickDisk(new NodeId("n3"), Health.DISK_FAILED);

        assertThat(ManualPage.named("failures").section("## A slow, hung or failed disk"))
                .contains(
                        "  "
                                + SafetyTexts.describe(failed, Map.of())
                                        .findFirst()
                                        .orElseThrow()
                                        .text());
    }
}
