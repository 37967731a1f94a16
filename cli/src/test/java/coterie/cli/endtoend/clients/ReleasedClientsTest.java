package coterie.cli.endtoend.clients;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Released clients work with today's nodes. */
@Tag("ci")
class ReleasedClientsTest {

    @ParameterizedTest
    @Timeout(value = 14, unit = TimeUnit.MINUTES)
    @FieldSource("coterie.cli.endtoend.clients.ReleasedTests#OLDEST_AND_NEWEST")
    void aReleasesTestsPassWithItsOwnClients(ReleasedTests.Release release, @TempDir Path directory)
            throws Exception {
        new ReleasedTests(directory).assertPass(release, ReleasedTestRun.OWN);
    }
}
