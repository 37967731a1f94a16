package coterie.storage.lmdb;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Signals that this node cannot use a data directory. The message tells the operator which
 * directory and why.
 */
public final class DirectoryRejectedException extends IOException {

    private static final long serialVersionUID = 1L;

    /** The reason why a directory was rejected. */
    public enum Reason {
        /** Another process has the directory open. */
        IN_USE,
        /** A newer release wrote the directory. */
        NEWER_FORMAT,
        /** The directory belongs to another cluster. */
        OTHER_CLUSTER,
        /** The directory belongs to another node of this cluster. */
        OTHER_NODE,
        /** The directory's label is unreadable, or its files do not belong together. */
        CORRUPT
    }

    private final Reason reason;

    DirectoryRejectedException(Reason reason, Path directory, String problem) {
        this(reason, directory, problem, null);
    }

    DirectoryRejectedException(
            Reason reason, Path directory, String problem, @Nullable Throwable cause) {
        super("data directory " + directory + " " + problem, cause);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
