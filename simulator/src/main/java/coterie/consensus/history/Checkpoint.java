package coterie.consensus.history;

import coterie.consensus.Snapshot;

/**
 * What a follower gets in place of items that the leader has dropped.
 *
 * @param snapshot covers at least the mark's slot
 */
public record Checkpoint(Mark mark, Snapshot snapshot) {}
