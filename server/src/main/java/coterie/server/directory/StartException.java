package coterie.server.directory;

import coterie.config.FileProblem;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;

/** Thrown when a node cannot start. The message explains the cause to the operator. */
public sealed class StartException extends Exception {

    private static final long serialVersionUID = 1L;

    public StartException(String message) {
        super(message);
    }

    public StartException(String message, Throwable cause) {
        super(message, cause);
    }

    /** The cluster has refused the node's data directory, so repeating the start is futile. */
    public static final class Refused extends StartException {
        private static final long serialVersionUID = 1L;

        public Refused(String reason) {
            super(reason);
        }
    }

    public static StartException unreadable(DurableFile file, String remedy, IOException cause) {
        return new StartException(
                "cannot read %s: %s. Check its permissions and the disk. If it is corrupt, %s"
                        .formatted(file.path(), FileProblem.reason(cause), remedy),
                cause);
    }
}
