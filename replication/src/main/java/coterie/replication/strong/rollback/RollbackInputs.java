package coterie.replication.strong.rollback;

import coterie.replication.shard.StateStore;

/**
 * The inputs from which a starting node detects whether its data directory was rolled back.
 *
 * @param runId a random id for the run that begins
 * @param history the runs that the directory records
 * @param fileIdentity of the directory's files, which changes when they are copied; never 0
 * @param store persists the runs
 */
public record RollbackInputs(long runId, RunHistory history, long fileIdentity, StateStore store) {

    /** Whether the files are not those in which the node last ran. */
    boolean isCopiedDirectory() {
        return history.fileIdentity() != 0 && history.fileIdentity() != fileIdentity;
    }
}
