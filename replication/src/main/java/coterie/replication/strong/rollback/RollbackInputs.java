package coterie.replication.strong.rollback;

import coterie.replication.shard.StateStore;

/**
 * The inputs from which a starting node detects whether its data directory was rolled back.
 *
 * @param life a random id for the run that begins
 * @param found the runs that the directory records
 * @param identity of the directory's files, which changes when they are copied; never 0
 * @param store persists the runs
 */
public record RollbackInputs(long life, RunHistory found, long identity, StateStore store) {

    /** Whether the files are not those in which the node last ran. */
    boolean isCopy() {
        return found.identity() != 0 && found.identity() != identity;
    }
}
