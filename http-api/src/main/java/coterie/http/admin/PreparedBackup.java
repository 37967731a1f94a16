package coterie.http.admin;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One node's part of a cluster backup. One thread calls the methods, in the order in which they are
 * declared. An {@link IOException} ends the attempt, and its message says why.
 */
public interface PreparedBackup extends AutoCloseable {

    /**
     * The response to each step before the download.
     *
     * @param node the node's id
     * @param epoch the epoch of the node's ring
     * @param rows an upper bound on the rows of the snapshot, or 0 before the node has resumed
     */
    record Status(String node, long epoch, long rows) {}

    Status status();

    /** Stops all writes for a limited time, and takes the snapshot. */
    void pause() throws IOException;

    /** Lets the writes continue. Fails if they already have. */
    void resume() throws IOException;

    void write(BackupSource.Target target) throws IOException;

    /** Why the node needs the snapshot to be released now, or null. */
    @Nullable String abortCause();

    /** Releases the snapshot, and ends the pause. */
    @Override
    void close();
}
