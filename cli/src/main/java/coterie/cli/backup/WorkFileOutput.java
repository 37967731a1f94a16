package coterie.cli.backup;

import coterie.config.FileProblem;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.io.output.ProxyOutputStream;

/**
 * Writes a download to a file. Its errors name the file, and are unchecked, so that a full disk is
 * not mistaken for a broken connection and retried.
 */
final class WorkFileOutput extends ProxyOutputStream {

    private final Path file;

    WorkFileOutput(Path file) {
        super(open(file));
        this.file = file;
    }

    private static OutputStream open(Path file) {
        try {
            return Files.newOutputStream(file);
        } catch (IOException e) {
            throw failure(file, e);
        }
    }

    @Override
    protected void handleIOException(IOException e) {
        throw failure(file, e);
    }

    private static UncheckedIOException failure(Path file, IOException e) {
        return new UncheckedIOException("cannot write " + file + ": " + FileProblem.reason(e), e);
    }
}
