package coterie.cli.backup;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.UnreachableException;
import coterie.cli.options.BackupOptions;
import coterie.cli.output.StandardOutput;
import coterie.client.Response;
import coterie.http.admin.BackupRoutes;
import coterie.server.backup.BackupFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Copies the backup that a node sends to another stream, and verifies it on the way. */
public final class BackupDownload extends InputStream {

    /**
     * The size of a ZIP file's end record, which ZipFile requires but ZipInputStream does not
     * check.
     */
    private static final int END_RECORD_BYTES = 22;

    private static final int END_SIGNATURE = 0x504b0506;

    private final ApiClient node;

    private final @Nullable String id;

    private final InputStream in;
    private final OutputStream out;
    private final byte[] tail = new byte[END_RECORD_BYTES];
    private long count;

    /**
     * Starts the download.
     *
     * @param headers see {@link BackupOptions#headers}
     */
    public BackupDownload(
            ApiClient node, String path, Map<String, String> headers, OutputStream out) {
        Response response = node.download(path, headers);
        this.node = node;
        this.id = response.header(BackupRoutes.ID_HEADER);
        this.in = response.stream();
        this.out = out;
    }

    @Override
    public int read() throws IOException {
        byte[] buffer = new byte[1];
        return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        int read;
        try {
            read = in.read(bytes, from, length);
        } catch (IOException e) {
            throw new IOException(explain(e), e);
        }
        if (read > 0) {
            out.write(bytes, from, read);
            StandardOutput.requireNoWriteError();
            count += read;
            int kept = Math.max(0, END_RECORD_BYTES - read);
            System.arraycopy(tail, END_RECORD_BYTES - kept, tail, 0, kept);
            System.arraycopy(
                    bytes,
                    from + read - (END_RECORD_BYTES - kept),
                    tail,
                    kept,
                    END_RECORD_BYTES - kept);
        }
        return read;
    }

    /** Asks the node why the response was cut off. */
    private String explain(IOException e) {
        try {
            ApiClient.ApiResponse failure = node.get("/v1/node/backups/" + id + "/failure");
            return failure.status() == 404
                    ? e.getMessage() + "; the node knows no cause, so check the network and its log"
                    : failure.as(BackupRoutes.Failure.class).reason();
        } catch (UnreachableException _) {
            return e.getMessage() + "; the node has stopped, or is unreachable";
        } catch (ProblemException problem) {
            return e.getMessage() + "; the node now responds with " + problem.getMessage();
        }
    }

    /**
     * Reads the whole response, and fails unless it is a complete backup.
     *
     * @param onRow is called for each row
     */
    public BackupFile.Manifest copyAndVerify(Runnable onRow) throws IOException {
        BackupFile.Manifest manifest = BackupFile.check(this, onRow);
        if (ByteBuffer.wrap(tail).getInt() != END_SIGNATURE) {
            throw new IOException("the response is not a complete backup: it is truncated");
        }
        return manifest;
    }

    long byteCount() {
        return count;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
