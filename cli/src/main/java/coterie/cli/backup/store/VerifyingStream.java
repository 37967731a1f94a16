package coterie.cli.backup.store;

import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.config.FileProblem;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.function.LongConsumer;
import org.apache.commons.io.input.ProxyInputStream;

/**
 * Reads a file of a backup, and compares it with its entry in the manifest. The message of every
 * exception names the file.
 */
public final class VerifyingStream extends ProxyInputStream {

    private final StoredFile file;
    private final String name;
    private final LongConsumer onBytes;
    private final MessageDigest digest;
    private long bytes;

    /** Thrown if the store fails, which says nothing about the file. */
    public static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1L;

        UnreadableException(String message, IOException cause) {
            super(message, cause);
        }
    }

    /**
     * @param name the file's name in messages
     * @param onBytes receives the length of each read
     */
    public VerifyingStream(InputStream in, StoredFile file, String name, LongConsumer onBytes) {
        super(new DigestInputStream(in, ManifestJson.sha256()));
        this.digest = ((DigestInputStream) this.in).getMessageDigest();
        this.file = file;
        this.name = name;
        this.onBytes = onBytes;
    }

    public static VerifyingStream open(BackupStore store, StoredFile file, LongConsumer onBytes)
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
    protected void handleIOException(IOException e) throws IOException {
        throw unreadable(name, e);
    }

    @Override
    protected void afterRead(int count) {
        if (count > 0) {
            bytes += count;
            onBytes.accept(count);
        }
    }

    /** Reads the rest of the file, and fails unless all of it is as the manifest says. */
    public void requireIntact() throws IOException {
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
}
