package coterie.cluster.api;

import coterie.storage.scan.ListedRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of a client's key listing. */
public sealed interface ListOutcome permits ListOutcome.Listed, Failure {

    /**
     * Live keys in byte order.
     *
     * @param next the value for {@code after} in the next request, or null on the last page
     * @param values empty, or for an export one for each key. Null if the key must be read
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Listed(
            List<byte[]> keys,
            byte @Nullable [] next,
            Coverage coverage,
            List<ReadOutcome.@Nullable Read> values)
            implements ListOutcome {

        public Listed(List<byte[]> keys, byte @Nullable [] next, Coverage coverage) {
            this(keys, next, coverage, List.of());
        }

        public Listed(List<byte[]> keys, byte @Nullable [] next) {
            this(keys, next, Coverage.COMPLETE);
        }

        public long heapBytes() {
            long bytes = keys.stream().mapToLong(ListOutcome::heapBytes).sum();
            for (ReadOutcome.Read value : values) {
                bytes += value == null ? 0 : ListedRecord.bytesOf(value.siblings());
            }
            return bytes;
        }

        /** Whether too few replicas responded, so that keys may be missing or deleted. */
        public boolean isPartial() {
            return coverage.isPartial();
        }
    }

    /** What a listed key takes of the heap, with the objects that refer to it. */
    static long heapBytes(byte[] key) {
        return key.length + 64L;
    }
}
