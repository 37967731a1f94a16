package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import coterie.config.FileProblem;
import coterie.storage.lmdb.file.OwnerOnly;
import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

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
        MISSING_REGION(true, "regions that were not read, so their recent writes are missing"),
        DELETED_KEY(false, "listed keys that had no value when they were read"),
        DELETED_TABLE(false, "DynamoDB tables that were deleted during the export"),
        TABLE(true, "DynamoDB tables that are left out"),
        INCOMPLETE_TABLE(true, "DynamoDB tables that lack items because replicas are missing"),
        UNLISTED_TABLES(true, "failures to list the DynamoDB tables, which are left out"),
        STRONG_BUCKET(true, "buckets whose strong keys are left out because they have no majority"),
        CORRUPT_COPY(false, "keys that were exported without a corrupt copy"),
        CORRUPT_KEY(true, "keys that are left out because all their copies are corrupt"),
        LOST_RANGE(true, "partitions that have lost unknown keys to corruption"),
        LOST_DATA(true, "members that have lost data to corruption, possibly whole buckets"),
        INCOMPLETE_BUCKET(
                true, "buckets that may lack writes because too many replicas are missing"),
        UNCONFIRMED_PARTITION(
                true, "partitions that may lack strong keys because too few replicas are usable"),
        UNCONFIRMED_KEY(
                true, "strong keys that may be outdated because too few replicas are usable");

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

    /** Limits the unsaved entries, and the names that are remembered to detect repetitions. */
    static final int MAX_ENTRIES_IN_MEMORY = 10_000;

    private final Path file;
    private final Set<String> unsaved = new LinkedHashSet<>();

    Omissions(Path directory) {
        file = directory.resolve("omitted.txt");
    }

    void add(Kind kind, Object item) {
        unsaved.add(kind.prefix() + item);
        if (unsaved.size() >= MAX_ENTRIES_IN_MEMORY) {
            try {
                save();
            } catch (IOException e) {
                throw new UncheckedIOException(FileProblem.naming(file, e));
            }
        }
    }

    /**
     * Must be called before the export saves its progress, or a resumed run would lose these
     * entries.
     */
    void save() throws IOException {
        if (!unsaved.isEmpty()) {
            try (FileChannel channel = OwnerOnly.open(file, CREATE, APPEND)) {
                Files.write(file, unsaved, APPEND);
                channel.force(true);
            }
            unsaved.clear();
        }
    }

    /** Removes the saved entries about what a resumed run tries again. */
    void remove(Kind kind) throws IOException {
        if (Files.exists(file)) {
            Path rest = file.resolveSibling("omitted.txt.tmp");
            OwnerOnly.newOutputStream(rest).close();
            try (Stream<String> lines = Files.lines(file);
                    FileOutputStream out = new FileOutputStream(rest.toFile())) {
                for (Iterator<String> kept =
                                lines.filter(line -> !line.startsWith(kind.prefix())).iterator();
                        kept.hasNext(); ) {
                    out.write((kept.next() + "\n").getBytes(UTF_8));
                }
                out.getChannel().force(true);
            }
            Files.move(rest, file, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    void clear() throws IOException {
        Files.deleteIfExists(file);
    }

    /** Prints the counts of all runs. Returns whether data is known to be missing. */
    boolean report() throws IOException {
        if (!Files.exists(file)) {
            return false;
        }
        boolean hasLoss = false;
        for (Kind kind : Kind.values()) {
            hasLoss |= report(kind) && kind.isDataLoss;
        }
        return hasLoss;
    }

    /** Returns whether there are entries of this kind. A resumed run may have repeated some. */
    private boolean report(Kind kind) throws IOException {
        String prefix = kind.prefix();
        Set<String> names = new LinkedHashSet<>();
        long count = 0;
        try (BufferedReader lines = Files.newBufferedReader(file)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.startsWith(prefix) && !names.contains(line.substring(prefix.length()))) {
                    count++;
                    if (names.size() < MAX_ENTRIES_IN_MEMORY) {
                        names.add(line.substring(prefix.length()));
                    }
                }
            }
        }
        if (count > 0) {
            System.err.println(
                    "coterie: warning: %s: %s (%s)"
                            .formatted(
                                    kind.text,
                                    count,
                                    count > MAX_PRINTED_NAMES
                                            ? "see " + file
                                            : String.join(", ", names)));
        }
        return count > 0;
    }
}
