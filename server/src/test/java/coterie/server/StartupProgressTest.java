package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.server.StartupProgress.ConnectionState;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StartupProgressTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "complete,                     CONNECTED, CONNECTED, true,  true,  true,  0",
        "being repaired,               CONNECTED, CONNECTED, true,  true,  false, 5",
        "bootstrap before consensus,   CONNECTED, CONNECTED, true,  false, true,  15",
        "bootstrap in one process,     EXPECTED,  EXPECTED,  true,  false, false, 15",
        "the first initial member,     ABSENT,    ABSENT,    true,  false, false, 1",
        "a member is down,             CONNECTED, ABSENT,    true,  true,  true,  1",
        "a member does not respond,    CONNECTED, UNTRIED,   true,  true,  true,  5",
        "a majority without a lease,   CONNECTED, ABSENT,    false, false, true,  15",
        "isolated,                     ABSENT,    ABSENT,    false, false, false, 5"
    })
    void startupTimeoutIsLongestWhileConsensusIsPendingAndPossible(
            String situation,
            ConnectionState first,
            ConnectionState second,
            boolean mayServeStrict,
            boolean hasLeaseAndFeatures,
            boolean isVerified,
            int seconds) {
        StartupProgress progress =
                new StartupProgress(
                        List.of(first, second), mayServeStrict, hasLeaseAndFeatures, isVerified);

        assertThat(progress.timeout()).as(situation).hasSeconds(seconds);
    }
}
