package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import org.jspecify.annotations.Nullable;

/**
 * One bounded step through the synced cells of a partition's keys, in {@link Scan#ORDER}.
 *
 * @param partition whose cells
 * @param after the key at which the last step ended, or null to begin
 * @param maxCells the most cells of one step, at least 1
 * @param maxBytes after which the step ends
 */
public record CellScan(PartitionId partition, @Nullable Key after, int maxCells, long maxBytes)
        implements TableScan<Page<CellScan.Entry, Key>> {

    /** One cell and its key. */
    public record Entry(Key key, Cell cell) {}
}
