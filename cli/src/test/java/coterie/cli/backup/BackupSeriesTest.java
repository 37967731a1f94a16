package coterie.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.DirectoryStore;
import coterie.cli.testkit.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** What retention deletes, among any mixture of directories. */
class BackupSeriesTest {

    private static final Instant NOW = Instant.parse("2026-02-01T02:00:00Z");

    @TempDir private Path root;

    private enum Entry {
        COMPLETE,
        INCOMPLETE,
        UNFINISHED,
        CORRUPT,
        RENAMED,
        OTHER_CLUSTER,
        LINK
    }

    static IntStream seeds() {
        return IntStream.range(0, 20);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void onlyOwnBackupsBeforeTheLastCompleteOnesAreDeleted(int seed) throws IOException {
        Random random = new Random(seed);
        BackupSeries series =
                new BackupSeries(
                        new DirectoryStore(root), new HandMadeBackup(root).manifest().cluster());
        int count = 1 + random.nextInt(3);
        int newer = 0;
        Map<Path, Boolean> stays = new LinkedHashMap<>();
        for (int age = -2; age < 20; age++) {
            Entry entry =
                    age == 0
                            ? Entry.COMPLETE
                            : Entry.values()[random.nextInt(Entry.values().length)];
            Path file = create(entry, series.nameAt(NOW.minus(Duration.ofDays(age))));
            boolean isKept =
                    switch (entry) {
                        case COMPLETE, INCOMPLETE -> newer < count;
                        case UNFINISHED -> age <= BackupSeries.ABANDONED_AFTER.toDays();
                        case CORRUPT, RENAMED, OTHER_CLUSTER, LINK -> true;
                    };
            stays.put(file, isKept);
            if (random.nextBoolean()) {
                stays.put(Files.createFile(file.resolveSibling("notes.txt")), true);
            } else {
                stays.put(file.getParent().getParent(), isKept);
            }
            newer += entry == Entry.COMPLETE && age >= 0 ? 1 : 0;
        }

        series.keepLast(count, NOW);

        stays.forEach(
                (path, isKept) -> assertThat(Files.exists(path)).as("%s", path).isEqualTo(isKept));
    }

    @Test
    void theLastBackupOfAllMembersIsKeptUntilThereIsANewerOne() throws IOException {
        BackupSeries series =
                new BackupSeries(
                        new DirectoryStore(root), new HandMadeBackup(root).manifest().cluster());
        List<Path> manifests = new ArrayList<>();
        for (int second = 0; second < 5; second++) {
            HandMadeBackup backup =
                    new HandMadeBackup(root.resolve(series.nameAt(NOW.plusSeconds(second))));
            if (second == 2 || second == 3) {
                backup.missingMembers.add("n2");
            }
            manifests.add(backup.finish().resolve(BackupManifest.NAME));
        }

        series.keepLast(1, NOW.plusSeconds(3));
        assertThat(manifests).map(Files::exists).containsExactly(false, true, false, true, true);

        series.keepLast(1, NOW.plusSeconds(4));
        assertThat(manifests).map(Files::exists).containsExactly(false, false, false, false, true);
    }

    /** Returns the backup's data file. */
    private Path create(Entry entry, String name) throws IOException {
        Path directory =
                root.resolve(
                        switch (entry) {
                            case RENAMED, LINK -> name + "-kept";
                            case OTHER_CLUSTER -> name.replace("abcdef", "ffffff");
                            default -> name;
                        });
        HandMadeBackup backup = new HandMadeBackup(directory);
        if (entry == Entry.INCOMPLETE) {
            backup.gaps.add("a gap");
        }
        BackupManifest manifest = backup.manifest();
        Path files = Files.createDirectories(directory.resolve(manifest.id()));
        Path json = Files.write(directory.resolve(BackupManifest.NAME), manifest.toJson());
        switch (entry) {
            case UNFINISHED -> Files.delete(json);
            case CORRUPT -> Files.writeString(json, "{");
            case LINK -> Files.createSymbolicLink(root.resolve(name), directory);
            default -> {}
        }
        return Files.createFile(files.resolve("000001-b.jsonl.gz"));
    }

    @Test
    void theListShowsEachStateAndFailsForAnUnreadableManifest() throws IOException {
        create(Entry.COMPLETE, "a");
        create(Entry.INCOMPLETE, "b");
        create(Entry.UNFINISHED, "c");
        create(Entry.CORRUPT, "d");
        Files.createDirectory(root.resolve("other"));

        CliResult list = CliResult.run("backup-all", root.toString(), "--list");

        assertThat(list.out())
                .hasLineCount(5)
                .containsSubsequence(
                        "a  complete", "b  incomplete", "c  unfinished", "d  unreadable");
        assertThat(list.status()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "--keep-last=0, at least 1",
        "--keep-last=1, cannot be combined",
        "--sse=des, 'des'",
        "--sse=AES256, is a directory",
        "--sse-kms-key-id=k, needs --sse"
    })
    void anInvalidOptionIsAUsageError(String option, String message) {
        CliResult result = CliResult.run("backup-all", root.toString(), "--list", option);

        assertThat(result.err()).contains(message);
        assertThat(result.status()).isEqualTo(2);
    }
}
