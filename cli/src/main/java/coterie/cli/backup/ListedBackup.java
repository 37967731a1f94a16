package coterie.cli.backup;

import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.output.PlanText;
import coterie.cli.output.TextTable;
import coterie.config.FileProblem;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a directory holds of a backup. It omits the manifest's list of files, which can be large.
 *
 * @param summary null unless the manifest was read
 */
record ListedBackup(String location, State state, @Nullable Summary summary) {

    enum State {
        COMPLETE,
        /** It can be restored, but may lack data. */
        INCOMPLETE,
        /** It has no manifest: its command is still running, or was killed. */
        UNFINISHED,
        UNREADABLE,
        NO_BACKUP
    }

    record Summary(String cluster, String takenAt, long bytes, List<String> missingMembers) {}

    /** Prints the reason if the result is {@link State#UNREADABLE}. */
    static ListedBackup of(BackupStore store) {
        String location = store.describe("");
        try {
            List<String> names = store.list();
            if (!names.contains(BackupManifest.NAME)) {
                return new ListedBackup(
                        location,
                        hasFiles(store, names) ? State.UNFINISHED : State.NO_BACKUP,
                        null);
            }
            BackupManifest manifest = BackupManifest.read(store);
            long bytes =
                    manifest.files().stream().mapToLong(BackupManifest.StoredFile::bytes).sum();
            return new ListedBackup(
                    location,
                    manifest.gaps().isEmpty() ? State.COMPLETE : State.INCOMPLETE,
                    new Summary(
                            manifest.cluster(),
                            manifest.takenAt(),
                            bytes,
                            manifest.missingMembers()));
        } catch (IOException e) {
            System.err.println("coterie: warning: " + FileProblem.reason(e));
            return new ListedBackup(location, State.UNREADABLE, null);
        }
    }

    /**
     * The backups in the location and in its direct subdirectories, in the order of their names.
     */
    static List<ListedBackup> under(BackupStore store) throws IOException {
        List<String> names = store.list();
        List<ListedBackup> backups = new ArrayList<>(List.of(of(store)));
        for (String name : names) {
            if (name.matches("[^./].*/") && !name.equals("lost+found/")) {
                backups.add(of(store.child(name.replace("/", ""))));
            }
        }
        backups.removeIf(backup -> backup.state() == State.NO_BACKUP);
        return backups;
    }

    boolean hasAllMembers() {
        return state == State.COMPLETE && summary != null && summary.missingMembers().isEmpty();
    }

    /** Some S3 servers still list a directory after its last file was deleted. */
    private static boolean hasFiles(BackupStore store, List<String> names) throws IOException {
        for (String name : names) {
            if (BackupUpload.DIRECTORY_NAME.matcher(name).matches()
                    && store.child(name.replace("/", "")).list().stream()
                            .anyMatch(BackupUpload.FILE_NAME.asMatchPredicate())) {
                return true;
            }
        }
        return false;
    }

    static List<String> table(List<ListedBackup> backups) {
        return new TextTable<>(backups)
                .column("LOCATION", ListedBackup::location)
                .column("STATE", backup -> backup.state().name().toLowerCase(Locale.ROOT))
                .column("TAKEN", backup -> backup.cell(Summary::takenAt))
                .column("CLUSTER", backup -> backup.cell(Summary::cluster))
                .column(
                        "WITHOUT",
                        backup ->
                                backup.cell(summary -> String.join(",", summary.missingMembers())))
                .column(
                        "SIZE",
                        backup -> backup.cell(summary -> PlanText.formatBytes(summary.bytes())))
                .lines();
    }

    private String cell(Function<Summary, String> field) {
        return Optional.ofNullable(summary).map(field).filter(text -> !text.isEmpty()).orElse("-");
    }
}
