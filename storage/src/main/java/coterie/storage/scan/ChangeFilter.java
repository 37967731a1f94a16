package coterie.storage.scan;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import java.util.Arrays;
import java.util.Objects;

/**
 * Selects the keys of a change feed.
 *
 * @param forRegisters whether to select strong keys (registers) instead of ordinary keys (records)
 * @param endPartition the exclusive end of the range of partitions
 */
@SuppressWarnings("ArrayRecordComponent") // equals compares the content
public record ChangeFilter(
        String bucket, boolean forRegisters, byte[] prefix, int firstPartition, int endPartition) {
    public boolean selects(PartitionId partition) {
        return partition.value() >= firstPartition && partition.value() < endPartition;
    }

    public boolean selects(Key key, Partitioner partitioner) {
        return key.bytes().length >= prefix.length
                && Arrays.equals(key.bytes(), 0, prefix.length, prefix, 0, prefix.length)
                && selects(partitioner.of(key));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ChangeFilter that
                && bucket.equals(that.bucket)
                && forRegisters == that.forRegisters
                && Arrays.equals(prefix, that.prefix)
                && firstPartition == that.firstPartition
                && endPartition == that.endPartition;
    }

    @Override
    public int hashCode() {
        return Objects.hash(
                bucket, forRegisters, Arrays.hashCode(prefix), firstPartition, endPartition);
    }
}
