package coterie.cli.transfer.lines;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.config.FileProblem;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A temporary file that only its owner can open. Its name is removed at once, so that not even a
 * killed process leaves it behind.
 */
public final class ScratchFile implements Closeable {

    private final Path directory;
    private final FileChannel channel;

    ScratchFile(Path directory) {
        this.directory = directory;
        try {
            Path file = Files.createTempFile(directory, "coterie-import-", "");
            channel = FileChannel.open(file, READ, WRITE, DELETE_ON_CLOSE);
        } catch (IOException e) {
            throw writeError(e);
        }
    }

    /** Prefers {@code /var/tmp} to {@code /tmp}, which is often in memory. */
    public static Path defaultDirectory() {
        Path configured = Path.of(System.getProperty("java.io.tmpdir"));
        Path onDisk = Path.of("/var/tmp");
        return configured.equals(Path.of("/tmp")) && Files.isWritable(onDisk) ? onDisk : configured;
    }

    void append(ByteBuffer bytes) {
        try {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        } catch (IOException e) {
            throw writeError(e);
        }
    }

    /** Unchecked, so that it is not reported as an error of the input. */
    private UncheckedIOException writeError(IOException cause) {
        String message =
                "cannot write a temporary file in %s: %s; choose another directory with --work"
                        .formatted(directory, FileProblem.reason(cause));
        return new UncheckedIOException(new IOException(message, cause));
    }

    /** Reads from the start. Closing the stream closes this file. */
    InputStream read() throws IOException {
        return Channels.newInputStream(channel.position(0));
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
