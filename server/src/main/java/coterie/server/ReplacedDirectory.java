package coterie.server;

import coterie.replication.membership.metadata.DirectoryId;
import coterie.ring.NodeId;
import coterie.storage.lmdb.DurableFile;
import coterie.storage.lmdb.LockedDirectory;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Recognizes a data directory whose place another one has taken, before its shards are opened. */
final class ReplacedDirectory {
    private ReplacedDirectory() {}

    /** The content of the removal file. That of a former member is empty. */
    static byte[] marker() {
        return new byte[] {1};
    }

    /** Returns null if the directory is unassigned. */
    static @Nullable DirectoryId idOf(LockedDirectory directory) {
        return directory.node() == null
                ? null
                : new DirectoryId(directory.directoryId(), directory.mayTakeOver());
    }

    static void rejectIfMarked(LockedDirectory directory) throws StartException.Replaced {
        NodeId node = directory.node();
        try {
            if (node != null
                    && directory.removalFile().read() instanceof DurableFile.Intact file
                    && Arrays.equals(file.bytes(), marker())) {
                throw new StartException.Replaced(node);
            }
        } catch (IOException _) {
            // The file's existence still stops the node, with the message for a former member.
        }
    }
}
