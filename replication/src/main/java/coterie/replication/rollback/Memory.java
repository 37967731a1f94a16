package coterie.replication.rollback;

import coterie.replication.shard.StateStore;

/**
 * What a starting node has to find out whether its data directory was rolled back.
 *
 * @param life a random name for the life that begins
 * @param found what the directory records of lives
 * @param identity of the directory's files, which changes when they are copied; never 0
 * @param store where the lives are kept
 */
public record Memory(long life, Lives found, long identity, StateStore store) {

    /** Whether the files are not those in which the node last ran. */
    boolean isCopy() {
        return found.identity() != 0 && found.identity() != identity;
    }
}
