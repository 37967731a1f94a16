package coterie.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("ci")
class TokenCommandTest {

    @TempDir private Path directory;

    private String tokenFileOption(CliResult printedToken) throws IOException {
        return "--token-file="
                + Files.writeString(
                        Files.createTempFile(directory, "token", ""), printedToken.assertSuccess());
    }

    @Test
    void rotationRevokesThePreviousTokenOnlyAfterTheNewOneWasPrinted() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory.resolve("data"), 1, new SettingSources())) {
            String first =
                    tokenFileOption(cluster.run(0, "token", "create", "ops", "--role=admin"));
            String second =
                    tokenFileOption(
                            cluster.run(0, "token", "rotate", "ops", "--keep-previous", first));
            assertThat(cluster.run(0, "token", "list", first).assertSuccess())
                    .containsPattern("ops +token\\+1 +admin");
            cluster.run(0, "token", "revoke", "ops", "--previous", second).assertSuccess();
            assertThat(cluster.run(0, "token", "list", first).err()).contains("revoked");

            OutputStream closed = OutputStream.nullOutputStream();
            closed.close();
            assertThat(
                            CliResult.runWithOutput(
                                            closed,
                                            "token",
                                            "rotate",
                                            "ops",
                                            second,
                                            "--url",
                                            cluster.url(0))
                                    .status())
                    .isNotZero();

            String last = tokenFileOption(cluster.run(0, "token", "rotate", "ops", second));
            assertThat(cluster.run(0, "token", "list", second).err()).contains("revoked");
            assertThat(cluster.run(0, "token", "list", last).assertSuccess())
                    .containsPattern("ops +token +admin");
            assertRolesAreCheckedBeforeAnyChange(cluster, last);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRevocationAppliesOnAMemberThatCannotStoreIt(boolean isLeader) throws Exception {
        Path data = directory.resolve("data");
        try (EmbeddedCluster cluster = new EmbeddedCluster(data, 3, new SettingSources())) {
            cluster.awaitClusterId();
            String leader = cluster.api(0).getJson("/v1/cluster").path("leader").asString();
            int full = (Integer.parseInt(leader.substring(1)) - (isLeader ? 1 : 0)) % 3;
            int other = (full + 1) % 3;
            String admin =
                    tokenFileOption(cluster.run(0, "token", "create", "ops", "--role=admin"));
            String app =
                    tokenFileOption(
                            cluster.run(0, "token", "create", "app", "--role=admin", admin));
            for (int node : new int[] {full, other}) {
                PartitionableCluster.await(
                        "the token is stored",
                        () -> cluster.run(node, "token", "list", app).out().contains("app"));
            }
            blockMetadataFile(data.resolve(PartitionableCluster.id(full)));

            // The first attempt may end without a result while the leader changes.
            PartitionableCluster.await(
                    "the token is revoked",
                    () -> {
                        cluster.run(other, "token", "revoke", "app", admin);
                        return cluster.run(other, "token", "list", app).err().contains("revoked");
                    });

            PartitionableCluster.await(
                    "the token is rejected",
                    () -> cluster.run(full, "token", "list", app).err().contains("revoked"));
            cluster.run(full, "delete", "b", "k", admin).assertSuccess();
        }
    }

    /** Fails every save, as a full disk does, while the node reports no disk fault. */
    private static void blockMetadataFile(Path data) throws IOException {
        Path temporaryFile = data.resolve("coterie.agreement.tmp");
        while (!Files.isDirectory(temporaryFile)) {
            try {
                Files.createDirectory(temporaryFile);
            } catch (FileAlreadyExistsException _) {
                // A save is in progress.
            }
        }
    }

    private void assertRolesAreCheckedBeforeAnyChange(EmbeddedCluster cluster, String admin)
            throws IOException {
        String writer =
                tokenFileOption(cluster.run(0, "token", "create", "app", "--role=write:a", admin));
        Path dump = directory.resolve("dump");
        cluster.run(0, "put", "a", "k", "old", admin).assertSuccess();
        cluster.run(0, "put", "b", "k", "old", admin).assertSuccess();
        cluster.run(0, "export-all", dump, admin).assertSuccess();
        cluster.run(0, "drop", "a", "--prefix=k", "--yes", writer).assertSuccess();
        cluster.run(0, "put", "a", "k", "new", writer).assertSuccess();

        assertThat(cluster.run(0, "drop", "a", "--yes", writer).err()).contains("admin:a");
        assertThat(cluster.run(0, "import-all", dump, writer).err()).contains("write:b");

        assertThat(cluster.run(0, "get", "a", "k", writer).assertSuccess()).isEqualTo("new");
    }
}
