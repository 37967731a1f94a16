package coterie.storage.scan;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of the expiry index, earliest first. The index has a row for each key with
 * a value that expires. A row may be stale, so its key must be checked again.
 *
 * @param forRegisters whether to scan strong keys (registers) instead of ordinary keys (records)
 * @param untilMillis the latest expiry time to include
 * @param after the row at which the previous page ended, or null for the first page
 * @param maxRows the maximum number of rows, at least 1
 */
public record ExpiryScan(boolean forRegisters, long untilMillis, @Nullable Entry after, int maxRows)
        implements TableScan<Page<ExpiryScan.Entry, ExpiryScan.Entry>> {
    /** A key and the earliest expiry time of its values. */
    public record Entry(long expiresAtMillis, PartitionId partition, Key key) {}
}
