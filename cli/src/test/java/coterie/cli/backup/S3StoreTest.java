package coterie.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import coterie.cli.testkit.S3Settings;
import coterie.cli.testkit.SeaweedFs;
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
