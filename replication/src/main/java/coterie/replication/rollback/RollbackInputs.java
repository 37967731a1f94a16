package coterie.replication.rollback;

import coterie.cluster.environment.StateStore;

/**
 * The inputs from which a starting node detects whether its data directory was rolled back.
 *
 * @param runId a random id for the process run that is starting
 * @param history the runs that the directory records
 * @param fileIdentity identifies the directory's files, and changes when they are copied; never 0
 * @param store persists the history
 * @param directoryId the directory's id, as the cluster metadata registers it
 * @param isReadmitted whether an operator lets the directory displace a younger one
 * @param acceptedCopyId the {@link RunHistory#copyId} of a directory that an operator lets serve
 *     even if it was rolled back past a purge, or 0
 * @param guessedPurgeMillis the {@link PurgeWatermark} that a release before 0.9.0 may only have
 *     assumed, or 0
 */
public record RollbackInputs(
        long runId,
        RunHistory history,
        long fileIdentity,
        StateStore store,
        long directoryId,
        boolean isReadmitted,
        long acceptedCopyId,
        long guessedPurgeMillis) {

    /** Whether the directory's files have been copied since the node last ran. */
    boolean isCopiedDirectory() {
        return history.fileIdentity() != 0 && history.fileIdentity() != fileIdentity;
    }

    /**
     * Whether an operator lets this directory serve although it may be rolled back past a purge. An
     * acceptance that an earlier start has saved still counts, because the node may have stopped
     * before the directory became current.
     */
    boolean isAccepted() {
        PurgeHistory.Acceptance earlier = history.purges().acceptance();
        return history.copyId() > 0
                && (history.copyId() == acceptedCopyId
                        || (earlier != null && history.copyId() == earlier.copyId()));
    }
}
