package coterie.replication.api;

import coterie.ring.Key;
import java.util.SortedMap;

/** The result of a snapshot read of several strong keys. */
public sealed interface SnapshotOutcome
        permits SnapshotOutcome.Taken, SnapshotOutcome.TooLarge, Failure {

    /** The most bytes of all values together, since the node holds them until it has answered. */
    int MAX_BYTES = 16 << 20;

    /** The keys that had a value, at one moment between request and answer. */
    record Taken(SortedMap<Key, StrongOutcome.Found> values) implements SnapshotOutcome {}

    /** The values have more than {@link #MAX_BYTES}. */
    enum TooLarge implements SnapshotOutcome {
        TOO_LARGE
    }
}
