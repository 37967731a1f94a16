package coterie.cli.endtoend.clients;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** The releases that {@link ReleasedClientsTest} and {@link ReleasedProgramsTest} leave out. */
@Tag("long")
@Tag("upgrades")
class IntermediateReleasesTest {

    @TempDir private Path directory;

    @ParameterizedTest
    @FieldSource("coterie.cli.endtoend.clients.ReleasedTests#INTERMEDIATE")
    void aReleasesTestsPassWithItsOwnClients(ReleasedTests.Release release) throws Exception {
        new ReleasedTests(directory).assertPass(release, ReleasedTestRun.OWN);
    }

    @ParameterizedTest
    @FieldSource("coterie.cli.endtoend.clients.ReleasedTests#INTERMEDIATE")
    void aReleasesTestsPassWithTodaysClients(ReleasedTests.Release release) throws Exception {
        new ReleasedTests(directory).assertPass(release, ReleasedTestRun.TODAY);
    }
}
