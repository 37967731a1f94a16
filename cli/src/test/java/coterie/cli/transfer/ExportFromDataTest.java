package coterie.cli.transfer;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Exports of data directories on which a node would not start, or would give up rows. */
@Tag("ci")
class ExportFromDataTest {

    private static final int KEYS = 8;

    @TempDir private static Path nodes;
    @TempDir private Path directory;
    private Path data;

    /** Leaves the data files from before the last run, which deleted a key, in {@code old}. */
    @BeforeAll
    static void runTwice() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(nodes, 3, new SettingSources()).awaitClusterId()) {
            for (int key = 0; key < KEYS; key++) {
                cluster.run(0, "put", "b", "k" + key, "ordinary", "--w=all").assertSuccess();
            }
            cluster.run(0, "put", "b", "gone", "deleted", "--w=all").assertSuccess();
            cluster.run(0, "put", "--strong", "b", "s", "agreed").assertSuccess();
            cluster.awaitSafe();
            cluster.stop(0);
            copy(nodes.resolve("n1"), nodes.resolve("old"));
            cluster.start(0);
            cluster.awaitSafe();
            cluster.run(0, "delete", "b", "gone", "--w=all").assertSuccess();
            cluster.stop(0);
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    @BeforeEach
    void copyTheDirectory() throws IOException {
        data = directory.resolve("n1");
        copy(nodes.resolve("n1"), data);
    }

    private CliResult export(String name, String... options) {
        return CliResult.run(
                Stream.concat(
                                Stream.of(
                                        "export-all",
                                        directory + "/" + name,
                                        "--from-data=" + data),
                                Stream.of(options))
                        .toArray(String[]::new));
    }

    private List<String> lines(String name) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve(name))) {
            List<String> lines = new ArrayList<>();
            for (Path file : files.filter(file -> file.toString().endsWith(".jsonl")).toList()) {
                lines.addAll(Files.readAllLines(file));
            }
            return lines;
        }
    }

    private void assertHasTheKeys(String name) throws IOException {
        assertThat(lines(name)).filteredOn(line -> line.contains("ordinary")).hasSize(KEYS);
        assertThat(lines(name)).anyMatch(line -> line.contains("agreed"));
    }

    @Test
    void outdatedDataFilesAreExportedOnlyOnRequest() throws IOException {
        for (String file : List.of("shard-0/data.mdb", "shard-1/data.mdb")) {
            Files.copy(nodes.resolve("old").resolve(file), data.resolve(file), REPLACE_EXISTING);
        }

        CliResult cautious = export("cautious");
        CliResult all = export("all", "--allow-outdated");

        assertThat(cautious.err()).contains("shard-0/data.mdb", "left out", "--allow-outdated");
        assertThat(lines("cautious")).isEmpty();
        assertThat(all.err()).contains("shard-1/data.mdb", "keys that were deleted");
        assertHasTheKeys("all");
        assertThat(lines("all")).anyMatch(line -> line.contains("deleted"));
        assertThat(List.of(cautious.status(), all.status())).containsOnly(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMissingOrCorruptLabelIsNotNeeded(boolean exists) throws IOException {
        Path label = data.resolve("coterie.folder");
        Files.delete(label);
        if (exists) {
            Files.writeString(label, "corrupt");
        }

        assertThat(export("dump").err()).contains("coterie.folder", "no shard after shard-1");

        assertHasTheKeys("dump");
        assertThat(lines("dump")).noneMatch(line -> line.contains("deleted"));
        assertThat(Files.exists(label) ? Files.readString(label) : "")
                .isEqualTo(exists ? "corrupt" : "");
    }

    @Test
    void anotherMembersMetadataReplacesAMissingOne() throws IOException {
        Path metadata = data.resolve("coterie.agreement");
        Files.delete(metadata);
        assertThat(export("none").err()).contains("is missing or corrupt", "another member");

        Files.copy(nodes.resolve("n2/coterie.agreement"), metadata);
        var _ = export("dump");

        assertHasTheKeys("dump");
    }

    @Test
    void anotherDirectoryIsRejectedAndStaysEmpty() throws IOException {
        data = Files.createDirectory(directory.resolve("empty"));

        assertThat(export("dump").err()).contains("is not a data directory");
        assertThat(data).isEmptyDirectory();
    }

    @Test
    void allowOutdatedNeedsFromData() {
        CliResult result =
                CliResult.run(
                        "export-all",
                        directory + "/dump",
                        "--allow-outdated",
                        "--from-backups",
                        directory + "/n1.zip");

        assertThat(result.err()).contains("--allow-outdated needs --from-data");
        assertThat(result.status()).isEqualTo(2);
    }
}
