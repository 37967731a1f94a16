package coterie.simulator.consensus.history;

import coterie.consensus.Snapshot;

/**
 * The snapshot that a follower receives in place of items that the leader has truncated.
 *
 * @param snapshot covers at least the position's slot
 */
public record Checkpoint(HistoryPosition position, Snapshot snapshot) {}
