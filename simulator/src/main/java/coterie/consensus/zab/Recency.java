package coterie.consensus.zab;

import coterie.consensus.history.Stamp;

/**
 * How recent a history is: by the epoch whose leader last synchronised it, and then by its last
 * transaction.
 */
public record Recency(long currentEpoch, Stamp last) {
    boolean isBehind(Recency other) {
        return currentEpoch != other.currentEpoch
                ? currentEpoch < other.currentEpoch
                : last.isBefore(other.last);
    }
}
