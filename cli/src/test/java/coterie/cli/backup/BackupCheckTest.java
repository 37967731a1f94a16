package coterie.cli.backup;

import static coterie.cli.backup.HandMadeBackup.PLAIN_TABLE;
import static coterie.cli.backup.HandMadeBackup.items;
import static coterie.cli.backup.HandMadeBackup.keys;
import static coterie.cli.backup.HandMadeBackup.line;
import static coterie.cli.backup.HandMadeBackup.text;
import static coterie.cli.backup.store.BackupManifest.Kind.ORDINARY;
import static coterie.cli.backup.store.BackupManifest.Kind.STRONG;
import static coterie.cli.backup.store.BackupManifest.Kind.TABLE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.DirectoryStore;
import coterie.cli.backup.store.ManifestJson;
import coterie.cli.testkit.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The parts of {@code restore-all} that need no cluster. */
class BackupCheckTest {

    @TempDir private Path directory;
    private HandMadeBackup backup;
    private Path manifest;

    @BeforeEach
    void writeBackup() throws IOException {
        backup =
                new HandMadeBackup(directory)
                        .properties("carts", "{\"n\":5}")
                        .properties("unused", "{\"n\":1}")
                        .file(ORDINARY, "carts", keys(0, 3))
                        .file(STRONG, "carts", keys(0, 2))
                        .table("orders", PLAIN_TABLE)
                        .file(TABLE, "orders", items(0, 4));
        manifest = backup.finish().resolve(BackupManifest.NAME);
    }

    private CliResult check(String... options) {
        return CliResult.run(
                Stream.concat(
                                Stream.of("restore-all", directory.toString(), "--check"),
                                Stream.of(options))
                        .toArray(String[]::new));
    }

    private String failure(String... options) {
        CliResult result = check(options);
        assertThat(result.status()).as(result.err()).isEqualTo(1);
        return result.err();
    }

    @Test
    void anIntactBackupPasses() {
        assertThat(check().assertSuccess())
                .contains("2 buckets with 5 keys, and 1 table with 4 items, as of 2026-01-05");
        assertThat(check("--bucket", "carts", "--bucket", "unused").assertSuccess())
                .contains("2 buckets with 5 keys, and 0 tables");
    }

    /** Until 0.9.0, one replica of each key was enough for a complete backup. */
    @Test
    void anOlderBackupWithoutWMembersIsIncomplete() throws IOException {
        backup.properties("unused", "{\"n\":3}");
        backup.missingMembers.add("n1");
        backup.finish();
        check().assertSuccess();

        backup.properties("unused", "{\"n\":3,\"w\":1}").finish();
        assertThat(failure()).contains("incomplete", "(unused)");

        backup.missingMembers.add("n2");
        backup.finish();
        assertThat(failure()).contains("(unused; all without properties)");

        Files.write(manifest, backup.manifest().toJson());
        check().assertSuccess();
    }

    @Test
    void aFileThatCannotBeReadIsNotCalledBad() throws IOException {
        Files.delete(backup.path(1));
        Files.createDirectory(backup.path(1));

        assertThat(failure())
                .contains("unreadable-backup", backup.path(1).toString())
                .doesNotContain("bad-backup");
    }

    @Test
    void aManifestWithoutTheFieldGapsIsComplete() throws IOException {
        String fields = Files.readString(manifest).split(",\\s+\"gaps\"", 2)[0];
        Files.write(manifest, ManifestJson.withTrailer(fields.getBytes(UTF_8)));

        assertThat(BackupManifest.read(new DirectoryStore(directory)).gaps()).isEmpty();
    }

    @Test
    void everyMissingTruncatedOrAlteredFileIsNamed() throws IOException {
        Files.delete(backup.path(0));
        Files.write(backup.path(1), Arrays.copyOf(Files.readAllBytes(backup.path(1)), 20));
        backup.alter(2);

        assertThat(failure())
                .contains(
                        "3 of 3 files",
                        backup.path(0) + " is missing",
                        backup.path(1) + " is truncated: it has 20 bytes",
                        backup.path(2) + " is altered: its checksum does not match");
    }

    @Test
    void linesAreParsedAndCountedEvenIfTheChecksumMatches() throws IOException {
        backup.file(ORDINARY, "carts", line("a", text("1")), "{\"key\":")
                .file(ORDINARY, "carts", line("a", "{}"))
                .file(STRONG, "carts", line("a", text("1"), text("2")))
                .file(TABLE, "orders", "{\"Item\":{\"p\":{\"S\":\"text\"}}}")
                .file(TABLE, "orders", line("a", text("1")))
                .file(ORDINARY, "carts", keys(0, 2));
        StoredFile last = backup.files.removeLast();
        backup.files.add(
                new StoredFile(last.name(), ORDINARY, "carts", last.bytes(), 3, last.sha256()));
        backup.finish();

        assertThat(failure())
                .contains(
                        "6 of 9 files",
                        backup.path(3) + ": bad-line: line 2 is not JSON",
                        backup.path(4) + ": bad-line: line 1 a sibling has none of",
                        backup.path(5) + ": bad-line: there are 2 values",
                        "Type mismatch for key p",
                        backup.path(7) + ": bad-line",
                        backup.path(8) + " has 2 lines, but the manifest lists 3");
    }

    @Test
    void invalidDefinitionsAreNamed() throws IOException {
        backup.table("keyless", "{}").properties("wide", "{\"n\":12}").finish();

        assertThat(failure("--table", "keyless")).contains("the table 'keyless' is invalid");
        assertThat(failure("--bucket", "wide")).contains("the bucket 'wide' are invalid");
    }

    @Test
    void aManifestWithAnyByteChangedOrCutOffIsRejected() throws IOException {
        byte[] intact = Files.readAllBytes(manifest);
        try (BackupStore store = BackupStore.at(directory.toString())) {
            assertThat(BackupManifest.read(store)).isEqualTo(backup.manifest());
            for (int i = 0; i < intact.length; i++) {
                byte[] altered = intact.clone();
                altered[i] ^= 1;
                for (byte[] bytes : List.of(altered, Arrays.copyOf(intact, i))) {
                    Files.write(manifest, bytes);
                    assertThatThrownBy(() -> BackupManifest.read(store))
                            .isInstanceOf(IOException.class)
                            .hasMessageStartingWith(manifest.toString());
                }
            }
        }
    }

    @Test
    void aMissingAlteredOrNewerManifestIsExplained() throws IOException {
        String intact = Files.readString(manifest);

        Files.writeString(manifest, intact.replace("\"n\" : 5", "\"n\" : 4"));
        assertThat(failure()).contains(manifest + " is truncated or altered");
        Files.writeString(manifest, intact.replace("\"format\" : 1", "\"format\" : 3"));
        assertThat(failure()).contains(manifest + " has format 3", "use a newer version");
        Files.delete(manifest);
        assertThat(failure()).contains(manifest + " is missing");
    }

    @Test
    void aManifestWithANullInsteadOfARequiredValueIsRejected() throws IOException {
        String intact =
                Files.readString(manifest).split(",\\s+\"sha256\" : \"\\w+\"\\s+}\\s*\\z", 2)[0];
        for (String pointer :
                List.of(
                        "/id",
                        "/buckets",
                        "/buckets/unused",
                        "/tables/orders",
                        "/tables/orders/options",
                        "/files/0/kind",
                        "/files/0/bytes")) {
            JsonPointer field = JsonPointer.compile(pointer);
            JsonNode tree = new JsonMapper().readTree(intact + "}");
            tree.withObject(field.head()).putNull(field.last().getMatchingProperty());
            Files.write(
                    manifest,
                    ManifestJson.withTrailer(
                            tree.toString().replaceFirst("}$", "").getBytes(UTF_8)));

            assertThat(failure()).as(pointer).contains("is not the manifest of a backup");
        }
    }

    @Test
    void aFileNameThatLeavesTheBackupIsRejected() throws IOException {
        for (String name : List.of("../a.gz", "id/../../a.gz", "/a.gz", "id\\..\\a.gz", "")) {
            backup.files.set(0, new StoredFile(name, ORDINARY, "carts", 0, 0, ""));
            backup.finish();

            assertThat(failure()).contains("'" + name + "', which is not a name inside the backup");
        }
    }

    @Test
    void anUnknownNameIsAnErrorThatListsTheKnownOnes() {
        assertThat(failure("--bucket", "orders"))
                .contains("no bucket 'orders'; its buckets are: carts, unused");
        assertThat(failure("--table", "carts"))
                .contains("no table 'carts'; its tables are: orders");
    }

    @Test
    void aNewNameNeedsOneSourceAndMustBeValid() {
        assertThat(check("--as", "b").status()).isEqualTo(2);
        assertThat(check("--bucket", "carts", "--table", "orders", "--as", "new").status())
                .isEqualTo(2);
        assertThat(check("--bucket", "carts", "--as", "a/b").err()).contains("not a valid name");
        assertThat(check("--table", "orders", "--as", "ab").err()).contains("not a valid name");
    }

    @Test
    void theDefaultWorkDirectoryIsTheUsersOwn() {
        assertThat(RestoreDirectory.defaultParent(Map.of("HOME", "/home/ann")))
                .isEqualTo(Path.of("/home/ann/.local/state/coterie"));
        assertThat(RestoreDirectory.defaultParent(Map.of("XDG_STATE_HOME", "/state")))
                .isEqualTo(Path.of("/state/coterie"));
        assertThatThrownBy(() -> RestoreDirectory.defaultParent(Map.of("HOME", "")))
                .hasMessageContaining("use --work");
    }
}
