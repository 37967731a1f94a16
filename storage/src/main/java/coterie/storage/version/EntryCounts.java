package coterie.storage.version;

import java.util.List;

/**
 * The number and size of a map's entries, without tombstones, expiry markers, removals and
 * receipts.
 *
 * @param totals the entries that belong to counters, with or without request ids
 * @param idEntries the entries that hold request ids
 * @param idBytes the size of those entries
 * @param markers the expiry markers
 * @param removals the removals of counters
 * @param removalBytes the size of those
 * @param receipts the blocks of receipts
 * @param receiptBytes the size of those
 */
public record EntryCounts(
        int entries,
        long bytes,
        int totals,
        int idEntries,
        long idBytes,
        int markers,
        int removals,
        long removalBytes,
        int receipts,
        long receiptBytes) {

    /** Takes constant time for {@link PackedEntries}. */
    public static EntryCounts of(List<Sibling> siblings) {
        if (siblings instanceof PackedEntries packed) {
            return packed.counts();
        }
        int entries = 0;
        long bytes = 0;
        int totals = 0;
        int idEntries = 0;
        long idBytes = 0;
        int markers = 0;
        int removals = 0;
        long removalBytes = 0;
        int receipts = 0;
        long receiptBytes = 0;
        for (int i = 0; i < siblings.size(); i++) {
            Value value = siblings.get(i).value();
            if (value.isExpiryMarker()) {
                markers++;
            } else if (value.isCounterRemoval()) {
                removals++;
                removalBytes += value.sizeBytes();
            } else if (value.isReceiptBlock()) {
                receipts++;
                receiptBytes += value.sizeBytes();
            } else if (value.isMapEntry()) {
                entries++;
                bytes += value.sizeBytes();
                totals += value.isCounterTotal() ? 1 : 0;
            }
            if (EntryLayout.holdsRequestIds(value)) {
                idEntries++;
                idBytes += value.sizeBytes();
            }
        }
        return new EntryCounts(
                entries,
                bytes,
                totals,
                idEntries,
                idBytes,
                markers,
                removals,
                removalBytes,
                receipts,
                receiptBytes);
    }

    static EntryCounts sum(EntryChunk[] chunks) {
        int entries = 0;
        long bytes = 0;
        int totals = 0;
        int idEntries = 0;
        long idBytes = 0;
        int markers = 0;
        int removals = 0;
        long removalBytes = 0;
        int receipts = 0;
        long receiptBytes = 0;
        for (EntryChunk chunk : chunks) {
            entries += chunk.counts.entries;
            bytes += chunk.counts.bytes;
            totals += chunk.counts.totals;
            idEntries += chunk.counts.idEntries;
            idBytes += chunk.counts.idBytes;
            markers += chunk.counts.markers;
            removals += chunk.counts.removals;
            removalBytes += chunk.counts.removalBytes;
            receipts += chunk.counts.receipts;
            receiptBytes += chunk.counts.receiptBytes;
        }
        return new EntryCounts(
                entries,
                bytes,
                totals,
                idEntries,
                idBytes,
                markers,
                removals,
                removalBytes,
                receipts,
                receiptBytes);
    }
}
