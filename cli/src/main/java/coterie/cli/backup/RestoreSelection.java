package coterie.cli.backup;

import static java.util.stream.Collectors.groupingBy;

import coterie.cli.api.ProblemException;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.Kind;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The buckets and tables of a backup that a command has selected.
 *
 * @param entries the buckets, then the tables, each by name
 */
record RestoreSelection(String takenAt, List<Entry> entries) {

    /**
     * A bucket or table.
     *
     * @param source its name in the backup
     * @param target its name in the cluster
     */
    record Entry(boolean isTable, String source, String target, List<StoredFile> files) {

        /** Names the target in messages. */
        String title() {
            return kind(isTable) + " '" + target + "'";
        }
    }

    /**
     * Selects everything if there are no names.
     *
     * @throws ProblemException if the backup lacks one of the names
     */
    static RestoreSelection of(
            BackupManifest manifest,
            List<String> buckets,
            List<String> tables,
            @Nullable String newName) {
        List<Entry> entries = new ArrayList<>();
        for (boolean isTable : List.of(false, true)) {
            Map<String, List<StoredFile>> files =
                    manifest.files().stream()
                            .filter(file -> (file.kind() == Kind.TABLE) == isTable)
                            .collect(groupingBy(StoredFile::source));
            SortedSet<String> names = new TreeSet<>(files.keySet());
            names.addAll(isTable ? manifest.tables().keySet() : manifest.buckets().keySet());
            if (!buckets.isEmpty() || !tables.isEmpty()) {
                List<String> selected = isTable ? tables : buckets;
                requireKnown(kind(isTable), selected, names);
                names.retainAll(selected);
            }
            for (String name : names) {
                entries.add(
                        new Entry(
                                isTable,
                                name,
                                Objects.requireNonNullElse(newName, name),
                                files.getOrDefault(name, List.of())));
            }
        }
        return new RestoreSelection(manifest.takenAt(), entries);
    }

    private static String kind(boolean isTable) {
        return isTable ? "table" : "bucket";
    }

    private static void requireKnown(String kind, List<String> selected, Set<String> known) {
        List<String> unknown = selected.stream().filter(name -> !known.contains(name)).toList();
        if (!unknown.isEmpty()) {
            throw new ProblemException(
                    "not-found: the backup has no %s '%s'; its %ss are: %s"
                            .formatted(
                                    kind,
                                    String.join("' or '", unknown),
                                    kind,
                                    known.isEmpty() ? "(none)" : String.join(", ", known)));
        }
    }

    List<StoredFile> files() {
        return entries.stream().flatMap(entry -> entry.files().stream()).toList();
    }

    String summary() {
        return summary(LeftOut.NONE, LeftOut.NONE);
    }

    String summary(LeftOut keys, LeftOut items) {
        long tables = entries.stream().filter(Entry::isTable).count();
        return "%s with %s, and %s with %s, as of %s"
                .formatted(
                        count(entries.size() - tables, "bucket"),
                        count(lineCount(false) - keys.total(), "key"),
                        count(tables, "table"),
                        count(lineCount(true) - items.total(), "item"),
                        takenAt);
    }

    private long lineCount(boolean isTable) {
        return files().stream()
                .filter(file -> (file.kind() == Kind.TABLE) == isTable)
                .mapToLong(StoredFile::lines)
                .sum();
    }

    static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
