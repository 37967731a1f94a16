package coterie.cli.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.S3Settings;
import coterie.cli.testkit.SeaweedFs;
import coterie.cli.testkit.TestTables;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The S3 store with a real server. */
@Tag("ci")
class S3StoreTest extends BackupStoreContract {

    @TempDir private static Path data;
    @AutoClose private static SeaweedFs server;

    @AutoClose private final S3Settings settings = server.settings();

    @BeforeAll
    static void start() throws IOException {
        server = new SeaweedFs(data);
    }

    @Override
    String newLocation() {
        return "s3://" + SeaweedFs.BUCKET + "/" + UUID.randomUUID() + "/café 12:00+01";
    }

    @Test
    void theCommandsBackUpAndRestoreACluster() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(work, 1, new SettingSources()).awaitClusterId()) {
            cluster.run(0, "put", "carts", "ann", "tea").assertSuccess();
            TestTables.create(cluster.api(0), "orders", 3);

            cluster.run(0, "backup-all", location).assertSuccess();
            cluster.run(0, "restore-all", location, "--bucket=carts", "--as=copy").assertSuccess();
            cluster.run(0, "restore-all", location, "--table=orders", "--as=old").assertSuccess();

            assertThat(cluster.run(0, "get", "copy", "ann").assertSuccess()).contains("tea");
            assertThat(TestTables.countItems(cluster.api(0), "old")).isEqualTo(3);
            String series = newLocation();
            cluster.run(0, "backup-all", series, "--keep-last=1").assertSuccess();
            String last = cluster.run(0, "backup-all", series, "--keep-last=1").assertSuccess();
            assertThat(cluster.run(0, "backup-all", series, "--list").assertSuccess())
                    .hasLineCount(2)
                    .contains(last.split(": ", 2)[0] + "  complete");
            settings.set("aws.secretAccessKey", "wrong-secret");
            for (String command : new String[] {"backup-all", "restore-all"}) {
                CliResult result = cluster.run(0, command, location);
                assertThat(result.err())
                        .contains(location, "SignatureDoesNotMatch")
                        .doesNotContain("wrong-secret", "paused");
                assertThat(result.status()).isEqualTo(1);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "aws.secretAccessKey, wrong-secret, SignatureDoesNotMatch",
        "aws.accessKeyId, unknown, InvalidAccessKeyId",
        "aws.accessKeyId, " + SeaweedFs.READER + ", AccessDenied"
    })
    void wrongCredentialsAreReportedBeforeTheBackup(String property, String value, String reason) {
        settings.set(property, value);

        assertThatIOException()
                .isThrownBy(store::prepareForBackup)
                .withMessageContainingAll(location, "http://localhost:", reason)
                .withMessageNotContaining("-secret");
    }

    @Test
    void aMissingBucketIsReportedBeforeTheBackup() {
        try (BackupStore absent = BackupStore.at("s3://absent/monday")) {
            assertThatIOException()
                    .isThrownBy(absent::prepareForBackup)
                    .withMessageContainingAll("s3://absent/monday", "NoSuchBucket");
        }
    }

    @Test
    void thePrefixMayBeEmptyOrEndWithASlash() throws IOException {
        try (BackupStore top = BackupStore.at("s3://" + SeaweedFs.BUCKET + "/")) {
            top.put(location.split("/", 4)[3] + "/" + DATA, file("data"));
        }
        assertThat(read(DATA)).isEqualTo("data");
    }
}
