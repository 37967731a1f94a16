package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.Kind;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.ManifestJson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupUploadTest {

    private static final byte[] LINE = "123456789".getBytes(UTF_8);
    private static final byte[] MANIFEST = "{}".getBytes(UTF_8);

    @TempDir private Path directory;
    @TempDir private Path work;

    @Test
    void aFileIsStoredAsSoonAsItIsFull() throws IOException {
        RecordingStore store = new RecordingStore(directory);
        try (BackupUpload upload = new BackupUpload("id", store, work, 30)) {
            for (int i = 0; i < 7; i++) {
                upload.add(Kind.ORDINARY, "b", LINE);
                assertThat(store.names()).hasSize((i + 1) / 3);
            }

            assertThat(upload.finishFiles())
                    .extracting(StoredFile::lines)
                    .containsExactly(3L, 3L, 1L);
        }
    }

    @Test
    void interleavedLinesBeyondTheBufferKeepTheirFileAndOrder() throws IOException {
        RecordingStore store = new RecordingStore(directory);
        List<String> lines = IntStream.range(0, 100).mapToObj(i -> i + " ".repeat(50_000)).toList();
        List<StoredFile> files = new ArrayList<>();
        try (BackupUpload upload = new BackupUpload("id", store, work, BackupUpload.FILE_BYTES)) {
            for (String line : lines) {
                upload.add(Kind.ORDINARY, "b", line.getBytes(UTF_8));
                upload.add(Kind.STRONG, "b", line.getBytes(UTF_8));
            }
            files.addAll(upload.finishFiles());
            upload.commit(MANIFEST);
        }

        assertThat(work).isEmptyDirectory();
        assertThat(files).extracting(StoredFile::kind).containsExactly(Kind.ORDINARY, Kind.STRONG);
        for (StoredFile file : files) {
            byte[] stored = Files.readAllBytes(directory.resolve(file.name()));
            assertThat(file.bytes()).isEqualTo(stored.length);
            assertThat(file.sha256())
                    .isEqualTo(HexFormat.of().formatHex(ManifestJson.sha256().digest(stored)));
            assertThat(store.lines(file)).isEqualTo(lines);
        }
    }

    @Test
    void fileNamesAreDistinctAndSafeWhateverTheSource() throws IOException {
        RecordingStore store = new RecordingStore(directory);
        try (BackupUpload upload = new BackupUpload("id", store, work, 1)) {
            for (String source : List.of("b", "B", "..", "b@", "con", "t".repeat(255))) {
                upload.add(Kind.ORDINARY, source, LINE);
            }
        }

        assertThat(store.names())
                .hasSize(6)
                .doesNotHaveDuplicates()
                .allMatch(name -> name.matches("id/\\d{6}-[a-z0-9_-]{1,64}\\.jsonl\\.gz"));
    }

    private void upload(BackupStore store) throws IOException {
        try (BackupUpload upload = new BackupUpload("id", store, work, 1)) {
            upload.add(Kind.ORDINARY, "b", LINE);
            upload.commit(MANIFEST);
        }
    }

    @Test
    void theManifestOfAnotherBackupIsKeptAndTheNewFilesAreDeleted() throws IOException {
        Path other = Files.writeString(directory.resolve(BackupManifest.NAME), "other");

        assertThatThrownBy(() -> upload(new RecordingStore(directory)))
                .hasMessageContaining(BackupManifest.NAME);

        assertThat(other).hasContent("other");
        assertThat(directory.resolve("id/000001-b.jsonl.gz")).doesNotExist();
    }

    @Test
    void theFilesStayIfOnlyTheResponseToTheManifestIsLost() {
        RecordingStore store =
                new RecordingStore(directory) {
                    @Override
                    public void put(String name, Path file) throws IOException {
                        super.put(name, file);
                        if (name.equals(BackupManifest.NAME)) {
                            throw new IOException("timed out");
                        }
                    }
                };

        assertThatThrownBy(() -> upload(store)).hasMessage("timed out");

        assertThat(directory.resolve("id/000001-b.jsonl.gz")).exists();
    }
}
