package coterie.benchmarks.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** A temporary directory that {@link #close} deletes with its contents. */
public record TempDirectory(Path path) implements AutoCloseable {
    public static TempDirectory create() throws IOException {
        return new TempDirectory(Files.createTempDirectory("coterie-bench-"));
    }

    /** Deletes a directory recursively, if it exists. */
    public static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** A failure is only logged, so that it does not discard the results. */
    @Override
    public void close() {
        try {
            delete(path);
        } catch (IOException e) {
            System.getLogger(TempDirectory.class.getName())
                    .log(
                            System.Logger.Level.WARNING,
                            "cannot delete " + path + ": " + e.getMessage());
        }
    }
}
