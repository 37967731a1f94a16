package coterie.replication.api;

import coterie.storage.StoredRecord;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A set of replication factors (values of N).
 *
 * @param bits has bit n set for each n; this is also the stored and transmitted form
 */
public record ReplicationFactors(int bits) {

    /** The empty one. */
    public static final ReplicationFactors NONE = new ReplicationFactors(0);

    /**
     * @throws IllegalArgumentException where one is out of range
     */
    public ReplicationFactors {
        if ((bits & 1) != 0 || bits >>> (StoredRecord.MAX_REPLICA_COUNT + 1) != 0) {
            throw new IllegalArgumentException("the bits " + bits + " are no set of N");
        }
    }

    public boolean isEmpty() {
        return bits == 0;
    }

    public ReplicationFactors with(int n) {
        return new ReplicationFactors(bits | (1 << n));
    }

    ReplicationFactors without(int n) {
        return new ReplicationFactors(bits & ~(1 << n));
    }

    /** The greatest, or less than 1 where there is none. */
    int max() {
        return Integer.SIZE - 1 - Integer.numberOfLeadingZeros(bits);
    }

    /** All of them, the least first. */
    public List<Integer> values() {
        return isEmpty()
                ? List.of()
                : IntStream.rangeClosed(1, max())
                        .filter(n -> (bits & (1 << n)) != 0)
                        .boxed()
                        .toList();
    }
}
