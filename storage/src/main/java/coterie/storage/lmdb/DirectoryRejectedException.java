package coterie.storage.lmdb;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Signals that this node cannot use a data directory. The message tells the operator which
 * directory and why.
 */
public final class DirectoryRejectedException extends IOException {

    private static final long serialVersionUID = 1L;

    /** The reason why a directory was rejected. */
    public enum Reason {
        /** Another process has it open. */
        IN_USE,
        /** It was written by a later version of this program. */
        NEWER_FORMAT,
        /** It belongs to another cluster. */
        OTHER_CLUSTER,
        /** It belongs to another node of the cluster. */
        OTHER_NODE,
        /** What it says of itself is not readable, or one of its shards is not. */
        CORRUPT
    }

    private final Reason reason;

    DirectoryRejectedException(Reason reason, Path directory, String problem) {
        super("data directory " + directory + " " + problem);
        this.reason = reason;
    }

    DirectoryRejectedException(Reason reason, Path directory, String problem, Throwable cause) {
        super("data directory " + directory + " " + problem, cause);
        this.reason = reason;
    }

    /** Why. */
    public Reason reason() {
        return reason;
    }
}
