package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import java.util.Arrays;

/**
 * Selects the keys of a change feed.
 *
 * @param forRegisters whether to select strong keys (registers) instead of ordinary keys (records)
 * @param endPartition the exclusive end of the range of partitions
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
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
}
