package coterie.replication.rollback;

import coterie.replication.shard.StateStore;

/**
 * The inputs from which a starting node detects whether its data directory was rolled back.
 *
 * @param runId a random id for the process run that is starting
 * @param history the runs that the directory records
 * @param fileIdentity identifies the directory's files, and changes when they are copied; never 0
 * @param store persists the history
 */
public record RollbackInputs(long runId, RunHistory history, long fileIdentity, StateStore store) {

    /** Whether the directory's files have been copied since the node last ran. */
    boolean isCopiedDirectory() {
        return history.fileIdentity() != 0 && history.fileIdentity() != fileIdentity;
    }
}
