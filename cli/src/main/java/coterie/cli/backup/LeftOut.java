package coterie.cli.backup;

import coterie.cli.backup.store.BackupManifest;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/**
 * Counts the keys or items of a backup that are rightly not in the cluster after its restore.
 *
 * @param kept those that have another value
 */
record LeftOut(long expired, long kept) {

    static final LeftOut NONE = new LeftOut(0, 0);

    /** Sums what this run and earlier ones have saved for the files. */
    static LeftOut read(SavedProgress saved, List<BackupManifest.StoredFile> files) {
        LeftOut sum = NONE;
        for (BackupManifest.StoredFile file : files) {
            String[] counts =
                    Objects.requireNonNullElse(saved.get(name(file)), "0 0").split(" ", 2);
            sum = sum.plus(new LeftOut(Long.parseLong(counts[0]), Long.parseLong(counts[1])));
        }
        return sum;
    }

    void save(SavedProgress saved, BackupManifest.StoredFile file) throws IOException {
        if (!equals(read(saved, List.of(file)))) {
            saved.put(name(file), expired + " " + kept);
        }
    }

    private static String name(BackupManifest.StoredFile file) {
        return ":left-out:" + file.name();
    }

    LeftOut plus(LeftOut other) {
        return new LeftOut(expired + other.expired, kept + other.kept);
    }

    long total() {
        return expired + kept;
    }
}
