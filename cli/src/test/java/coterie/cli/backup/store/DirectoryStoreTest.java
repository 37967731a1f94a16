package coterie.cli.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.config.InvalidSettingException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DirectoryStoreTest extends BackupStoreContract {

    @TempDir private Path root;

    @Override
    String newLocation() {
        return directory().toString();
    }

    private Path directory() {
        return root.resolve("backups/monday");
    }

    @Test
    void onlyTheOwnerCanReadABackup() throws IOException {
        store.put(DATA, file("data"));

        try (Stream<Path> paths = Files.walk(root.resolve("backups"))) {
            assertThat(paths.toList())
                    .extracting(path ->
                            PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                    .containsExactly("rwx------", "rwx------", "rwx------", "rw-------");
        }
    }

    @Test
    void withoutHardLinksExactlyOneOfConcurrentWritersSucceeds() throws Exception {
        store.prepareForBackup();
        DirectoryStore renaming = new DirectoryStore(directory());

        assertOneWriterWins(
                file -> renaming.renameUnlessTaken(file, directory().resolve(MANIFEST)));

        store.delete(MANIFEST);
        store.prepareForBackup();
    }

    @Test
    void aFailedBackupLeavesNothingOnceItsFilesAreDeleted() throws IOException {
        store.prepareForBackup();
        store.put(DATA, file("data"));
        assertThatIOException().isThrownBy(() -> store.put(MANIFEST, work));
        store.delete(DATA);

        assertThat(directory()).isEmptyDirectory();
    }

    @Test
    void leftoversAreToleratedAndForeignFilesAreNamed() throws IOException {
        Files.createDirectories(directory().resolve("lost+found"));
        Files.createDirectories(directory().resolve(".work"));
        Files.createTempFile(directory(), MANIFEST + ".", ".part");
        store.prepareForBackup();
        Files.createFile(directory().resolve("notes.txt"));

        assertThatIOException()
                .isThrownBy(store::prepareForBackup)
                .withMessageContainingAll(location, "not empty", "notes.txt");
    }

    @Test
    void aFileIsNoLocation() throws IOException {
        Path file = file("text");

        assertThatIOException()
                .isThrownBy(new DirectoryStore(file)::prepareForBackup)
                .withMessage("cannot write a backup to %s: it is a file, not a directory", file);
        assertThatIOException()
                .isThrownBy(() -> new DirectoryStore(file).open(MANIFEST).close())
                .withMessageContaining(file.toString());
    }

    @Test
    void aReadOnlyDirectoryIsRejected() throws IOException {
        Files.createDirectories(directory());
        Files.setPosixFilePermissions(directory(), PosixFilePermissions.fromString("r-x------"));

        assertThat(Unprivileged.failureOf(store::prepareForBackup))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(location, "access is denied");
    }

    @Test
    void aReadErrorNamesTheFile() throws IOException {
        Files.createDirectories(directory().resolve(MANIFEST));

        assertThatIOException()
                .isThrownBy(() -> read(MANIFEST))
                .withMessageContaining(store.describe(MANIFEST));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-",
                "",
                "gs://bucket/a",
                "https://me:secret@localhost/a",
                "s3:/bucket",
                "s3://",
                "s3:///a",
                "s3://bucket/a//b",
                "s3://bucket/../a",
                "s3://me:secret@bucket/a"
            })
    void anInvalidLocationIsRejectedWithoutItsPassword(String invalid) {
        assertThatThrownBy(() -> BackupStore.at(invalid))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContaining("s3://BUCKET/PREFIX")
                .hasMessageNotContaining("secret");
    }
}
