package coterie.http.admin;

import java.io.IOException;
import java.io.OutputStream;
import java.util.SortedSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Access to all of a node's data, for backups and bucket listings. Methods that throw {@link
 * IOException} block.
 */
public interface BackupSource {

    /** The destination of a backup. */
    interface Target {

        /**
         * Opens the stream when the backup starts. Once {@code abortCause} returns one, the stream
         * must fail promptly, even during a blocked write.
         */
        OutputStream open(Supplier<@Nullable String> abortCause);
    }

    /**
     * The state of a node that determines whether a backup may be restored into its cluster.
     *
     * @param cluster the cluster's unique id; empty until it has one
     * @param ring a digest of partition ownership; empty during a ring change
     * @param collectedAtMillis when this node last purged a tombstone, or after a restart at least
     *     when that was stored
     * @param collectedUpToMillis an upper bound on when the newest purged tombstone was stored
     * @param watermarkMillis that time as the members' shared purge time, and only from real purges
     * @param guessedMillis what a release before 0.9.0 left in the directory instead, or 0
     */
    record RestoreConstraints(
            String cluster,
            String ring,
            boolean hasTokens,
            long collectedAtMillis,
            long collectedUpToMillis,
            long watermarkMillis,
            long guessedMillis) {}

    /** The buckets in which the node has keys, and the buckets that have properties. */
    record Buckets(
            SortedSet<String> ordinary, SortedSet<String> strong, SortedSet<String> configured) {}

    /**
     * Writes a backup of this node.
     *
     * @param isPreferred whether the backup continues when writes need its disk space
     */
    void backUp(Target target, boolean isPreferred) throws IOException;

    /**
     * Starts this node's part of a cluster backup.
     *
     * @param id the attempt, which is the same on all nodes
     * @param isPreferred see {@link #backUp}
     */
    PreparedBackup prepare(String id, boolean isPreferred) throws IOException;

    /** Records that a backup with this node's data has just completed. It blocks. */
    void recordCompletion();

    /** The time of the last such backup in seconds since the epoch, or 0. */
    long lastCompletionSeconds();

    Buckets buckets() throws IOException;

    RestoreConstraints restoreConstraints();
}
