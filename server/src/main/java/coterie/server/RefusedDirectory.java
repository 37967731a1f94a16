package coterie.server;

import coterie.config.NodeIdentity;
import coterie.replication.RemovalGuard;
import coterie.replication.membership.metadata.DirectoryId;
import coterie.ring.NodeId;
import coterie.storage.lmdb.DurableFile;
import coterie.storage.lmdb.LockedDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes a data directory that the cluster has refused, before its shards are opened: another
 * one has taken its place, or it could bring deleted keys back.
 */
final class RefusedDirectory {
    private RefusedDirectory() {}

    /** The content of the removal file. That of a former member is empty. */
    static byte[] replacedMarker() {
        return new byte[] {1};
    }

    static byte[] outdatedMarker() {
        return new byte[] {2};
    }

    /** Returns null if the directory is unassigned. */
    static @Nullable DirectoryId idOf(LockedDirectory directory) {
        return directory.node() == null
                ? null
                : new DirectoryId(directory.directoryId(), directory.mayTakeOver());
    }

    static void rejectIfMarked(LockedDirectory directory) throws StartException.Refused {
        NodeId node = directory.node();
        if (node != null && isMarked(directory, replacedMarker())) {
            throw new StartException.Refused(
                    RemovalGuard.replacementReason(node, directory.directoryId()));
        }
        if (node != null && isMarked(directory, outdatedMarker())) {
            throw new StartException.Refused(RemovalGuard.outdatedReason(""));
        }
    }

    /**
     * Gives the directory a new id if the operator has named its present one. The cluster then does
     * not know it as replaced, and the setting has no effect on later starts.
     *
     * @return whether it did
     */
    static boolean readmitIfRequested(NodeIdentity identity, LockedDirectory directory)
            throws StartException {
        Long requested = identity.readmit();
        if (requested != null && directory.node() == null) {
            throw new StartException(
                    "--readmit is given, but data directory "
                            + identity.dataDirectory()
                            + " is empty: check that its disk is mounted, or remove the setting");
        }
        if (requested == null
                || requested != directory.directoryId()
                || !identity.id().equals(directory.node())) {
            return false;
        }
        try {
            // Renewing the id syncs the deletion too.
            if (isMarked(directory, replacedMarker())) {
                Files.delete(directory.removalFile().path());
            }
            directory.renewId();
        } catch (IOException e) {
            throw new StartException(
                    "cannot readmit data directory " + identity.dataDirectory() + ": " + e, e);
        }
        return true;
    }

    private static boolean isMarked(LockedDirectory directory, byte[] marker) {
        try {
            return directory.removalFile().read() instanceof DurableFile.Intact file
                    && Arrays.equals(file.bytes(), marker);
        } catch (IOException _) {
            // The file's existence still stops the node, with the message for a former member.
            return false;
        }
    }
}
