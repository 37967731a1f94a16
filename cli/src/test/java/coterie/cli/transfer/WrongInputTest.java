package coterie.cli.transfer;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.TestTables;
import coterie.config.SettingSources;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("ci")
class WrongInputTest {

    /** Each file, and the command that reads it. */
    private static final Map<String, String> READERS =
            Map.ofEntries(
                    entry("backup", "restore-all"),
                    entry("backup/backup.json", "restore-all"),
                    entry("nightly", "restore-all"),
                    entry("dump", "import-all"),
                    entry("dump/export.json", "import-all"),
                    entry("zips/n1.zip", "restore "),
                    entry("zips", "restore'"),
                    entry("dump/1-b.jsonl", "import BUCKET"),
                    entry("dump/2-b.jsonl", "import BUCKET"),
                    entry("dump/tables/3-items.jsonl", "import --table"),
                    entry("aws", "import --table"),
                    entry("metadata", "recover"),
                    entry("stopped/n1", "serve"));

    @TempDir private static Path data;
    @AutoClose private static EmbeddedCluster cluster;

    @BeforeAll
    static void writeEveryKindOfFile() throws Exception {
        try (EmbeddedCluster stopped =
                new EmbeddedCluster(data.resolve("stopped"), 1, new SettingSources())) {
            stopped.awaitClusterId().stop(0);
        }
        CliResult.run("recover", "--data", data + "/stopped/n1", "--export", data + "/metadata")
                .assertSuccess();
        cluster =
                new EmbeddedCluster(data.resolve("nodes"), 1, new SettingSources())
                        .awaitClusterId();
        cluster.run(0, "put", "b", "k", "v").assertSuccess();
        cluster.run(0, "put", "--strong", "b", "k", "v").assertSuccess();
        TestTables.create(cluster.api(0), "items", 1);
        cluster.run(0, "export-all", data.resolve("dump")).assertSuccess();
        cluster.run(0, "backup-all", data.resolve("backup"), "--retry-delay=100ms").assertSuccess();
        Files.copy(
                data.resolve("backup/backup.json"),
                Files.createDirectories(data.resolve("nightly/monday")).resolve("backup.json"));
        cluster.run(0, "backup", Files.createDirectory(data.resolve("zips")).resolve("n1.zip"))
                .assertSuccess();
        Files.createFile(
                Files.createDirectories(data.resolve("aws/id")).resolve("manifest-files.json"));
    }

    @ParameterizedTest
    @CsvSource({
        "restore-all URL --work DATA/work, backup|nightly",
        "restore-all --check, backup|nightly",
        "import-all URL, dump",
        "restore URL --data DATA/new, zips/n1.zip",
        "export-all DATA/merged --from-backups, zips/n1.zip",
        "import URL copy, .*-b.jsonl",
        "import URL --strong copy, .*-b.jsonl",
        "import URL --table items, aws|.*-items.jsonl",
        "recover --data DATA/stopped/n1 --with, metadata",
        "recover --data, stopped/n1",
        "export-all DATA/merged --from-data, stopped/n1",
        "batch URL, none",
        "transaction URL, none"
    })
    void aCommandNamesTheReaderOfEveryOtherFile(String command, String ownFiles) {
        assertSoftly(softly ->
                READERS.forEach((file, reader) -> {
                    if (!file.matches(ownFiles)) {
                        CliResult result =
                                CliResult.run(
                                        Stream.of((command + " DATA/" + file).split(" "))
                                                .map(word ->
                                                        word.replace(
                                                                        "URL",
                                                                        "--url=" + cluster.url(0))
                                                                .replace("DATA", data.toString()))
                                                .toArray(String[]::new));
                        softly.assertThat(result.err())
                                .as(file)
                                .contains("'coterie " + reader)
                                .doesNotContain("\tat ");
                    }
                }));
    }

    @ParameterizedTest
    @ValueSource(strings = {"backup", "dump"})
    void aBackupOrAnExportIsNoDataDirectory(String directory) {
        assertThat(
                        CliResult.run(
                                        "config",
                                        "check",
                                        "--id=n1",
                                        "--data=" + data.resolve(directory))
                                .err())
                .contains("is not a data directory", "'coterie " + READERS.get(directory));
    }

    @Test
    void anotherFailureWithTheRightFileGetsNoAdvice() {
        assertThat(
                        cluster.run(
                                        0,
                                        "import",
                                        "--table",
                                        "absent",
                                        data.resolve("dump/tables/3-items.jsonl"))
                                .err())
                .contains("ResourceNotFound")
                .doesNotContain("'coterie ");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "export-all s3://b/p",
                "export-all S3:/b/p",
                "import-all s3://b/p",
                "backup gs://user:secret@b/p",
                "restore n1.zip --data s3://b/p",
                "backup-all - --work s3://b/p",
                "restore-all - --work s3://b/p"
            })
    void aUrlIsNotALocalPath(String command) {
        CliResult result = cluster.run(0, (Object[]) command.split(" "));

        assertThat(result.err()).contains("must be a local path").doesNotContain("secret");
        assertThat(result.status()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--data=s3://b/p", "--data=d --log.audit-file=s3://b/p"})
    void aUrlIsNotAPathInTheSettings(String flags) {
        assertThat(CliResult.run(("config check --id=n1 " + flags).split(" ")).err())
                .contains("must be a local path");
    }
}
