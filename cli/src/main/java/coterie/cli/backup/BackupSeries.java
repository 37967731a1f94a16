package coterie.cli.backup;

import coterie.cli.backup.ListedBackup.State;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.DirectoryStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The backups that {@code --keep-last} has made of one cluster in one location. Each is in a
 * directory that is named after its time and the cluster. Nothing with another name is deleted.
 */
record BackupSeries(BackupStore store, String cluster) {

    /** A younger backup without a manifest may belong to a command that is still running. */
    static final Duration ABANDONED_AFTER = Duration.ofDays(7);

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HHmmss.SSS'Z'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    String nameAt(Instant time) {
        return TIME.format(time) + "-" + cluster;
    }

    /**
     * Deletes the backups that precede the last {@code count} complete ones, except the last backup
     * of all members: it may have the only copy of a missing member's writes.
     *
     * @param completed the time in the name of the backup that has just completed; later ones are
     *     neither counted nor deleted
     */
    void keepLast(int count, Instant completed) throws IOException {
        int kept = 1;
        boolean keepsAllMembers = ListedBackup.of(store.child(nameAt(completed))).hasAllMembers();
        for (String name : namesBefore(completed).reversed()) {
            ListedBackup backup = ListedBackup.of(store.child(name));
            if (backup.state() == State.UNFINISHED) {
                if (name.compareTo(nameAt(completed.minus(ABANDONED_AFTER))) < 0) {
                    delete(name);
                }
            } else if (backup.summary() != null && backup.summary().cluster().equals(cluster)) {
                boolean isLastOfAllMembers = !keepsAllMembers && backup.hasAllMembers();
                keepsAllMembers |= isLastOfAllMembers;
                if (kept >= count && !isLastOfAllMembers) {
                    delete(name);
                } else if (backup.state() == State.COMPLETE) {
                    kept++;
                }
            }
        }
    }

    private List<String> namesBefore(Instant time) throws IOException {
        Pattern own =
                Pattern.compile(
                        "\\d{4}-\\d\\d-\\d\\dT\\d{6}\\.\\d{3}Z-" + Pattern.quote(cluster) + "/");
        return matching(store, own).stream()
                .filter(name -> name.compareTo(nameAt(time)) < 0)
                .toList();
    }

    /** The manifest goes first, so that a partly deleted backup is never taken for complete. */
    private void delete(String name) throws IOException {
        BackupStore backup = store.child(name);
        backup.delete(BackupManifest.NAME);
        for (String directory : matching(backup, BackupUpload.DIRECTORY_NAME)) {
            for (String file : matching(backup.child(directory), BackupUpload.FILE_NAME)) {
                backup.delete(directory + "/" + file);
            }
        }
        // This also removes the directory, unless somebody has added a file.
        store.delete(name + "/" + DirectoryStore.LOCK_FILE);
        System.err.println("deleted " + store.describe(name));
    }

    private static List<String> matching(BackupStore directory, Pattern pattern)
            throws IOException {
        return directory.list().stream()
                .filter(pattern.asMatchPredicate())
                .map(name -> name.replace("/", ""))
                .toList();
    }
}
