package coterie.replication.rollback;

import coterie.replication.shard.StateStore;
import java.util.function.LongSupplier;

/**
 * The inputs from which a starting node detects whether its data directory was rolled back.
 *
 * @param runId a random id for the process run that is starting
 * @param history the runs that the directory records
 * @param fileIdentity identifies the directory's files, and changes when they are copied; never 0
 * @param store persists the history
 * @param directoryId the directory's id, as the cluster metadata registers it
 * @param isReadmitted whether an operator lets the directory displace a younger one
 * @param purgedUpToMillis supplies the latest wall time at which a tombstone that this node has
 *     purged may have been stored, or 0
 */
public record RollbackInputs(
        long runId,
        RunHistory history,
        long fileIdentity,
        StateStore store,
        long directoryId,
        boolean isReadmitted,
        LongSupplier purgedUpToMillis) {

    /** For a node that registers no directory, and reports no purges. */
    public RollbackInputs(long runId, RunHistory history, long fileIdentity, StateStore store) {
        this(runId, history, fileIdentity, store, 0, false, () -> 0);
    }

    /** Whether the directory's files have been copied since the node last ran. */
    boolean isCopiedDirectory() {
        return history.fileIdentity() != 0 && history.fileIdentity() != fileIdentity;
    }
}
