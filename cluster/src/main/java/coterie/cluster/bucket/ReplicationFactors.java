package coterie.cluster.bucket;

import coterie.storage.row.StoredRecord;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A set of replication factors (values of N).
 *
 * @param bits has bit n set for each n; this is also the stored and transmitted form
 */
public record ReplicationFactors(int bits) {

    public static final ReplicationFactors NONE = new ReplicationFactors(0);

    /**
     * @throws IllegalArgumentException if a factor is out of range
     */
    public ReplicationFactors {
        if ((bits & 1) != 0 || bits >>> (StoredRecord.MAX_REPLICA_COUNT + 1) != 0) {
            throw new IllegalArgumentException(
                    "replication factor is out of range in bit set " + bits);
        }
    }

    public boolean isEmpty() {
        return bits == 0;
    }

    public ReplicationFactors with(int n) {
        return new ReplicationFactors(bits | (1 << n));
    }

    public ReplicationFactors without(int n) {
        return new ReplicationFactors(bits & ~(1 << n));
    }

    /** The greatest factor, or -1 if the set is empty. */
    int max() {
        return Integer.SIZE - 1 - Integer.numberOfLeadingZeros(bits);
    }

    /** The factors in ascending order. */
    public List<Integer> values() {
        return isEmpty()
                ? List.of()
                : IntStream.rangeClosed(1, max())
                        .filter(n -> (bits & (1 << n)) != 0)
                        .boxed()
                        .toList();
    }
}
