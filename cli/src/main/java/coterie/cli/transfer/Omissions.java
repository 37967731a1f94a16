package coterie.cli.transfer;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The list of items that an export has left out. It is a text file in the export directory, to
 * which resumed runs append.
 */
final class Omissions {

    /** Why something is left out. */
    enum Kind {
        MISSING_MEMBER(
                false,
                "members that were not read, so writes with too few other replicas are missing"),
        DELETED_KEY(false, "listed keys that had no value when they were read"),
        TABLE(false, "DynamoDB tables, which only 'backup' saves"),
        UNLISTED_TABLES(false, "failures to list DynamoDB tables, which only 'backup' saves"),
        CORRUPT_COPY(false, "keys that were exported without a corrupt copy"),
        CORRUPT_KEY(true, "keys that are left out because all their copies are corrupt"),
        INCOMPLETE_BUCKET(true, "buckets that lack keys because all their replicas are missing");

        private final boolean isDataLoss;
        private final String text;

        Kind(boolean isDataLoss, String text) {
            this.isDataLoss = isDataLoss;
            this.text = text;
        }

        private String prefix() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-') + " ";
        }
    }

    private static final int MAX_PRINTED_NAMES = 3;

    private final Path file;
    private final Set<String> unsaved = new LinkedHashSet<>();

    Omissions(Path directory) {
        file = directory.resolve("omitted.txt");
    }

    void add(Kind kind, Object item) {
        unsaved.add(kind.prefix() + item);
    }

    /**
     * Must be called before the export saves its progress, or a resumed run would lose these
     * entries.
     */
    void save() throws IOException {
        if (!unsaved.isEmpty()) {
            Files.write(file, unsaved, CREATE, APPEND, SYNC);
            unsaved.clear();
        }
    }

    void clear() throws IOException {
        Files.deleteIfExists(file);
    }

    /** Prints the counts of all runs. Returns whether data is known to be missing. */
    boolean report() throws IOException {
        List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of();
        boolean hasLoss = false;
        for (Kind kind : Kind.values()) {
            List<String> names =
                    lines.stream()
                            .filter(line -> line.startsWith(kind.prefix()))
                            .map(line -> line.substring(kind.prefix().length()))
                            .distinct()
                            .toList();
            if (!names.isEmpty()) {
                hasLoss |= kind.isDataLoss;
                System.err.println(
                        "coterie: warning: %s: %s (%s)"
                                .formatted(
                                        kind.text,
                                        names.size(),
                                        names.size() > MAX_PRINTED_NAMES
                                                ? "see " + file
                                                : String.join(", ", names)));
            }
        }
        return hasLoss;
    }
}
