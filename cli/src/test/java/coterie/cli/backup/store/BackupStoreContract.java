package coterie.cli.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import coterie.cli.backup.HandMadeBackup;
import coterie.cli.testkit.CliResult;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What every {@link BackupStore} guarantees. */
abstract class BackupStoreContract {

    static final String MANIFEST = BackupManifest.NAME;
    static final String DATA = UUID.randomUUID() + "/1.jsonl.gz";

    @TempDir Path work;
    @AutoClose BackupStore store;
    String location;

    abstract String newLocation();

    @BeforeEach
    void createStore() {
        location = newLocation();
        store = BackupStore.at(location);
    }

    Path file(String text) throws IOException {
        return Files.writeString(work.resolve(UUID.randomUUID().toString()), text);
    }

    String read(String name) throws IOException {
        try (InputStream in = store.open(name)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 9_000_000})
    void aStoredFileIsReadBackAndItsLocalCopyIsGone(int length) throws IOException {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        Path file = Files.write(work.resolve("file"), bytes);

        store.prepareForBackup();
        store.put(DATA, file);

        assertThat(file).doesNotExist();
        try (InputStream in = store.open(DATA)) {
            assertThat(in.readAllBytes()).isEqualTo(bytes);
        }
    }

    @Test
    void restoreAllListsTheBackupsOfADirectoryAndChoosesNone() throws IOException {
        store.child("wednesday")
                .put(UUID.randomUUID() + "/000001-carts.jsonl.gz", file("no manifest"));
        assertThat(CliResult.run("restore-all", location, "--check").err())
                .contains("backup.json is missing");
        for (String day : List.of("monday", "tuesday")) {
            store.child(day)
                    .put(
                            MANIFEST,
                            new HandMadeBackup(work.resolve(day)).finish().resolve(MANIFEST));
        }

        CliResult result = CliResult.run("restore-all", location, "--check");

        assertThat(result.status()).isOne();
        assertThat(result.out()).isEmpty();
        assertThat(result.err().replaceAll(" +", " "))
                .contains(
                        store.describe("monday") + " complete 2026-01-05",
                        store.describe("tuesday") + " complete",
                        store.describe("wednesday") + " unfinished")
                .endsWith("run the command again with its LOCATION\n");
        CliResult.run("restore-all", store.describe("monday"), "--check").assertSuccess();
    }

    @Test
    void aStoredFileIsNeverReplaced() throws IOException {
        store.put(DATA, file("first"));
        Path second = file("second");

        assertThatIOException()
                .isThrownBy(() -> store.put(DATA, second))
                .withMessageContainingAll(location + "/" + DATA, "already exists");
        assertThat(read(DATA)).isEqualTo("first");
        assertThat(second).exists();
    }

    @Test
    void exactlyOneOfConcurrentWritersSucceeds() throws Exception {
        assertOneWriterWins(file -> store.put(MANIFEST, file));
    }

    interface ManifestWriter {
        void write(Path file) throws IOException;
    }

    void assertOneWriterWins(ManifestWriter writer) throws Exception {
        CyclicBarrier start = new CyclicBarrier(8);
        List<Callable<String>> writers = new ArrayList<>();
        for (int i = 0; i < start.getParties(); i++) {
            String text = "writer " + i;
            Path file = file(text);
            writers.add(() -> {
                start.await();
                writer.write(file);
                return text;
            });
        }
        List<String> winners = new ArrayList<>();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Future<String> result : threads.invokeAll(writers)) {
                if (result.state() == Future.State.SUCCESS) {
                    winners.add(result.resultNow());
                } else {
                    assertThat(result.exceptionNow()).hasMessageContaining("already exists");
                }
            }
        }
        assertThat(winners).containsExactly(read(MANIFEST));
    }

    @Test
    void onlyACompleteBackupPreventsAnother() throws IOException {
        store.prepareForBackup();
        store.put(DATA, file("data"));
        store.prepareForBackup();
        store.put(MANIFEST, file("{}"));

        assertThatIOException()
                .isThrownBy(store::prepareForBackup)
                .withMessageContainingAll(location, "already contains a backup", "--keep-last");
    }

    @Test
    void aDeletedFileIsReportedAsMissing() throws IOException {
        store.put(DATA, file("data"));
        store.put(DATA + "2", file("other"));
        store.delete(DATA);
        store.delete(DATA);

        assertThatIOException()
                .isThrownBy(() -> read(DATA))
                .isInstanceOf(NoSuchFileException.class)
                .withMessageContaining(location + "/" + DATA);
        assertThat(read(DATA + "2")).isEqualTo("other");
    }

    @Test
    void aListingHasOnlyTheDirectEntries() throws IOException {
        for (String name : List.of("a/b/c", "a/d", "ab")) {
            store.put(name, file("data"));
        }

        assertThat(store.list()).containsExactly("a/", "ab");
        assertThat(store.child("a").list()).containsExactly("b/", "d");
    }

    @Test
    void aFailedPutStoresNothing() {
        assertThatIOException()
                .isThrownBy(() -> store.put(MANIFEST, work))
                .withMessageContaining(store.describe(MANIFEST));
        assertThatIOException()
                .isThrownBy(() -> read(MANIFEST))
                .isInstanceOf(NoSuchFileException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"../other", "a/../../other", ""})
    void aNameOutsideTheLocationIsRejected(String name) {
        assertThatIOException()
                .isThrownBy(() -> read(name))
                .withMessageContaining("is not the name of a file in " + location);
    }
}
