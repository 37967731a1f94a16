package coterie.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.ClusterHere;
import coterie.cli.testkit.Ended;
import coterie.config.SettingSources;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class TokenCommandTest {

    @TempDir private Path directory;

    private String option(Ended printedToken) throws IOException {
        return "--token-file="
                + Files.writeString(
                        Files.createTempFile(directory, "token", ""), printedToken.printed());
    }

    @Test
    void rotationRevokesThePreviousTokenOnlyAfterTheNewOneWasPrinted() throws Exception {
        try (ClusterHere cluster =
                new ClusterHere(directory.resolve("data"), 1, new SettingSources())) {
            String first = option(cluster.run(0, "token", "create", "ops", "--role=admin"));
            String second =
                    option(cluster.run(0, "token", "rotate", "ops", "--keep-previous", first));
            assertThat(cluster.run(0, "token", "list", first).printed())
                    .containsPattern("ops +token\\+1 +admin");
            cluster.run(0, "token", "revoke", "ops", "--previous", second).printed();
            assertThat(cluster.run(0, "token", "list", first).err()).contains("revoked");

            OutputStream closed = OutputStream.nullOutputStream();
            closed.close();
            assertThat(
                            Ended.into(
                                            closed,
                                            "token",
                                            "rotate",
                                            "ops",
                                            second,
                                            "--url",
                                            cluster.url(0))
                                    .status())
                    .isNotZero();

            String last = option(cluster.run(0, "token", "rotate", "ops", second));
            assertThat(cluster.run(0, "token", "list", second).err()).contains("revoked");
            assertThat(cluster.run(0, "token", "list", last).printed())
                    .containsPattern("ops +token +admin");
            assertRolesAreCheckedBeforeAnyChange(cluster, last);
        }
    }

    private void assertRolesAreCheckedBeforeAnyChange(ClusterHere cluster, String admin)
            throws IOException {
        String writer = option(cluster.run(0, "token", "create", "app", "--role=write:a", admin));
        Path dump = directory.resolve("dump");
        cluster.run(0, "put", "a", "k", "old", admin).printed();
        cluster.run(0, "put", "b", "k", "old", admin).printed();
        cluster.run(0, "export-all", dump, admin).printed();
        cluster.run(0, "drop", "a", "--prefix=k", "--yes", writer).printed();
        cluster.run(0, "put", "a", "k", "new", writer).printed();

        assertThat(cluster.run(0, "drop", "a", "--yes", writer).err()).contains("admin:a");
        assertThat(cluster.run(0, "import-all", dump, writer).err()).contains("write:b");

        assertThat(cluster.run(0, "get", "a", "k", writer).printed()).isEqualTo("new");
    }
}
