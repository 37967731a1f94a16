package coterie.server.directory;

import coterie.cluster.metadata.DirectoryId;
import coterie.config.NodeIdentity;
import coterie.node.Node;
import coterie.node.RemovalGuard;
import coterie.replication.rollback.RollbackGuard;
import coterie.replication.rollback.RunHistory;
import coterie.ring.NodeId;
import coterie.storage.lmdb.LockedDirectory;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Handles a data directory that the cluster has refused, because another one has taken its place,
 * or because it could bring deleted keys back.
 */
public final class RefusedDirectory {
    private RefusedDirectory() {}

    /** The content of the removal file. That of a former member is empty. */
    public static byte[] replacedMarker() {
        return new byte[] {1};
    }

    private static byte[] legacyRefusalMarker() {
        return new byte[] {2};
    }

    /** Returns null if the directory is unassigned. */
    public static @Nullable DirectoryId idOf(LockedDirectory directory) {
        return directory.node() == null
                ? null
                : new DirectoryId(directory.directoryId(), directory.mayTakeOver());
    }

    public static void rejectIfMarked(LockedDirectory directory) throws StartException.Refused {
        NodeId node = directory.node();
        if (node != null && isMarked(directory, replacedMarker())) {
            throw new StartException.Refused(
                    RemovalGuard.replacementReason(node, directory.directoryId()));
        }
    }

    /** Release 0.8.0 refused an outdated directory permanently. Now each start checks it again. */
    public static void convertLegacyRefusal(NodeIdentity identity, LockedDirectory directory)
            throws StartException {
        if (!identity.id().equals(directory.node())
                || !isMarked(directory, legacyRefusalMarker())) {
            return;
        }
        RunHistory history = RunHistoryFile.read(directory.runHistoryFile());
        try {
            directory
                    .runHistoryFile()
                    .write(history.withPurges(history.purges().withRefusal()).encode());
            Files.delete(directory.removalFile().path());
        } catch (IOException e) {
            throw new StartException(
                    "cannot check data directory " + identity.dataDirectory() + " again: " + e, e);
        }
    }

    /** Why a directory that was refused does not serve yet, or null. */
    public static @Nullable String reasonToWait(Node node) {
        RollbackGuard guard = node.rollbackGuard();
        return guard.isStillRefused()
                ? ("an earlier start found that this data directory could bring deleted keys back,"
                                + " and it waits for %s to check that again. To accept the risk"
                                + " instead, start it with --accept-old-copy %s")
                        .formatted(
                                guard.awaitedMembers(), HexFormat.of().toHexDigits(guard.copyId()))
                : null;
    }

    /** For {@code status}. */
    public static Optional<String> acceptanceNote(Node node) {
        return Optional.ofNullable(node.rollbackGuard().acceptance())
                .map(acceptance ->
                        ("%s was started from an old copy with --accept-old-copy at %s, so deleted keys"
                                        + " may have returned.")
                                .formatted(
                                        node.self(),
                                        Instant.ofEpochMilli(acceptance.atMillis())
                                                .truncatedTo(ChronoUnit.SECONDS)));
    }

    /**
     * Gives the directory a new id if the operator has named its present one. The cluster then does
     * not know it as replaced, and the setting has no effect on later starts.
     *
     * @return whether it did
     */
    public static boolean readmitIfRequested(NodeIdentity identity, LockedDirectory directory)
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
