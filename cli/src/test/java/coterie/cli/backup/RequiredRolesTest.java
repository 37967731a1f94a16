package coterie.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.backup.store.BackupManifest.Kind;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command of many requests checks the caller's roles first, so that it does not stop halfway. */
class RequiredRolesTest {
    private static final String PROPERTIES =
            "{\"n\":1,\"r\":1,\"w\":1,\"quorum\":\"strict\",\"conflict\":\"siblings\"}";

    @TempDir private static Path data;
    @AutoClose private static EmbeddedCluster cluster;

    @TempDir private Path directory;

    /** The commands send no token, so they may write two buckets and read the others. */
    @BeforeAll
    static void start() throws Exception {
        cluster = new EmbeddedCluster(data, 1, new SettingSources()).awaitClusterId();
        String admin = cluster.run(0, "token", "create", "ops", "--role=admin").assertSuccess();
        cluster.run(
                        0,
                        "token",
                        "create",
                        "anonymous",
                        "--role=read",
                        "--role=write:carts",
                        "--role=write:orders",
                        "--token-file",
                        Files.writeString(data.resolve("token"), admin))
                .assertSuccess();
    }

    private static void assertRequires(CliResult result, String... roles) {
        assertThat(result.status()).isOne();
        assertThat(result.err())
                .contains("nothing was changed")
                .contains(
                        Stream.of(roles)
                                .map(role -> "this command requires the role " + role)
                                .toList());
    }

    @Test
    void dropNeedsAdminForABucketAndWriteForAPrefix() {
        assertRequires(cluster.run(0, "drop", "carts", "--yes"), "admin:carts");
        assertRequires(cluster.run(0, "drop", "other", "--prefix=k", "--yes"), "write:other");
        cluster.run(0, "drop", "carts", "--prefix=k", "--yes").assertSuccess();
    }

    @Test
    void restoreNeedsWriteForKeysAndAdminForPropertiesAndTables() throws IOException {
        Path backup =
                new HandMadeBackup(directory.resolve("backup"))
                        .properties("carts", PROPERTIES)
                        .table("orders", HandMadeBackup.PLAIN_TABLE)
                        .file(Kind.ORDINARY, "carts", HandMadeBackup.keys(0, 1))
                        .file(Kind.ORDINARY, "other", HandMadeBackup.keys(0, 1))
                        .file(Kind.TABLE, "orders", HandMadeBackup.items(0, 1))
                        .finish();

        assertRequires(
                cluster.run(0, "restore-all", backup, "--work", directory.resolve("work")),
                "admin:carts",
                "write:other",
                "admin:orders");
    }

    @ParameterizedTest
    @CsvSource({
        "other, false, write:other",
        "carts, false, admin:carts",
        "orders, true, admin:orders"
    })
    void importNeedsWriteForKeysAndAdminForPropertiesAndTables(
            String bucket, boolean isTable, String role) throws IOException {
        Files.writeString(
                directory.resolve("export.json"),
                """
                {"cluster":"0123456789abcdef","properties":{"carts":%s},
                 "tables":{"orders":{"description":%s,"tags":{},"options":{}}},
                 "parts":[{"bucket":"%s","strong":false,"table":%s}],"lengths":[1],"bytes":0}
                """
                        .formatted(PROPERTIES, HandMadeBackup.PLAIN_TABLE, bucket, isTable));
        Path files = Files.createDirectories(isTable ? directory.resolve("tables") : directory);
        Files.writeString(files.resolve("1-" + bucket + ".jsonl"), "\n");

        assertRequires(cluster.run(0, "import-all", directory), role);
    }
}
