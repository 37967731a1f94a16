package coterie.cluster.api;

import coterie.ring.Key;
import java.util.SortedMap;

/** The result of a snapshot read of several strong keys. */
public sealed interface SnapshotOutcome
        permits SnapshotOutcome.Taken, SnapshotOutcome.TooLarge, Failure {

    /** The maximum total size of the values, which the node holds in memory until it responds. */
    int MAX_BYTES = 16 << 20;

    /** The keys that had a value at a single instant between request and response. */
    record Taken(SortedMap<Key, StrongOutcome.Found> values) implements SnapshotOutcome {}

    /** The values exceed {@link #MAX_BYTES}. */
    enum TooLarge implements SnapshotOutcome {
        TOO_LARGE
    }
}
