package coterie.cli.endtoend.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Programs that were written for a released client work with today's clients. */
@Tag("ci")
class ReleasedProgramsTest {

    @ParameterizedTest
    @Timeout(value = 14, unit = TimeUnit.MINUTES)
    @FieldSource("coterie.cli.endtoend.clients.ReleasedTests#OLDEST_AND_NEWEST")
    void aReleasesTestsPassWithTodaysClients(ReleasedTests.Release release, @TempDir Path directory)
            throws Exception {
        new ReleasedTests(directory).assertPass(release, ReleasedTestRun.TODAY);
    }

    /** Each run checks that its own exclusions match tests. */
    @Test
    void everyExclusionAppliesToARun() throws IOException {
        for (Exclusion exclusion : Exclusion.readAll(ClientShell.ROOT)) {
            assertThat(exclusion.clients())
                    .isIn(ReleasedTestRun.TODAY, ReleasedTestRun.OWN, "both");
            assertThat(ReleasedTests.RELEASES)
                    .as("the releases of %s", exclusion)
                    .anyMatch(
                            release -> exclusion.appliesTo(release.version(), exclusion.clients()));
        }
    }
}
