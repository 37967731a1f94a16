package coterie.cli.backup;

import coterie.cli.backup.BackupManifest.StoredFile;
import coterie.config.FileProblem;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.function.LongConsumer;

/**
 * Reads a file of a backup, and compares it with its entry in the manifest. The message of every
 * exception names the file.
 */
final class VerifyingStream extends InputStream {

    private final InputStream in;
    private final StoredFile file;
    private final String name;
    private final LongConsumer onBytes;
    private final MessageDigest digest = ManifestJson.sha256();
    private long bytes;

    /** Thrown if the store fails, which says nothing about the file. */
    static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1L;

        UnreadableException(String message, IOException cause) {
            super(message, cause);
        }
    }

    /**
     * @param name the file's name in messages
     * @param onBytes receives the length of each read
     */
    VerifyingStream(InputStream in, StoredFile file, String name, LongConsumer onBytes) {
        this.in = in;
        this.file = file;
        this.name = name;
        this.onBytes = onBytes;
    }

    static VerifyingStream open(BackupStore store, StoredFile file, LongConsumer onBytes)
            throws IOException {
        String name = store.describe(file.name());
        try {
            return new VerifyingStream(store.open(file.name()), file, name, onBytes);
        } catch (NoSuchFileException e) {
            throw new IOException(name + " is missing", e);
        } catch (IOException e) {
            throw unreadable(name, e);
        }
    }

    private static IOException unreadable(String name, IOException cause) {
        String reason = FileProblem.reason(cause);
        return new UnreadableException(
                reason.contains(name) ? reason : name + " cannot be read: " + reason, cause);
    }

    @Override
    public int read() throws IOException {
        byte[] buffer = new byte[1];
        return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int start, int length) throws IOException {
        int count;
        try {
            count = in.read(buffer, start, length);
        } catch (IOException e) {
            throw unreadable(name, e);
        }
        if (count > 0) {
            digest.update(buffer, start, count);
            bytes += count;
            onBytes.accept(count);
        }
        return count;
    }

    /** Reads the rest of the file, and fails unless all of it is as the manifest says. */
    void requireIntact() throws IOException {
        transferTo(OutputStream.nullOutputStream());
        if (bytes != file.bytes()) {
            throw new IOException(
                    "%s is %s: it has %s bytes, but was written with %s"
                            .formatted(
                                    name,
                                    bytes < file.bytes() ? "truncated" : "altered",
                                    bytes,
                                    file.bytes()));
        }
        if (!HexFormat.of().formatHex(digest.digest()).equals(file.sha256())) {
            throw new IOException(name + " is altered: its checksum does not match");
        }
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
