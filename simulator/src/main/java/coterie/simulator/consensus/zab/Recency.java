package coterie.simulator.consensus.zab;

import coterie.simulator.consensus.history.ItemId;

/**
 * Orders histories by how recent they are: first by the epoch of their last synchronisation, then
 * by their last transaction.
 */
public record Recency(long currentEpoch, ItemId last) {
    boolean isBehind(Recency other) {
        return currentEpoch != other.currentEpoch
                ? currentEpoch < other.currentEpoch
                : last.isBefore(other.last);
    }
}
