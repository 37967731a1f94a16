package coterie.storage.merkle;

import coterie.ring.Key;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes a segment's sum from pages that another thread reads while writes continue. A page may
 * or may not include the writes since it was requested, so the scan remembers those writes, and
 * uses them in place of the page's records for the same keys.
 */
public final class SegmentScan {
    private final Key end;
    private final Map<Key, @Nullable TreeContribution> changedSinceRequest = new HashMap<>();
    private Key position;
    private SegmentSum sum = SegmentSum.EMPTY;

    SegmentScan(Key start, Key end) {
        this.position = start;
        this.end = end;
    }

    /** The key after which the next page starts. */
    public Key position() {
        return position;
    }

    /** The last key of the segment. */
    public Key end() {
        return end;
    }

    SegmentSum sum() {
        return sum;
    }

    void apply(RecordChange change) {
        if (change.key().compareTo(position) <= 0) {
            sum = sum.minus(change.before()).plus(change.after());
        } else {
            changedSinceRequest.put(change.key(), change.after());
        }
    }

    /** Returns false if a record is corrupt, which makes the sum meaningless. */
    boolean addPage(Map<Key, @Nullable TreeContribution> records, Key upTo) {
        for (Map.Entry<Key, @Nullable TreeContribution> record : records.entrySet()) {
            if (!changedSinceRequest.containsKey(record.getKey())) {
                if (record.getValue() == null) {
                    return false;
                }
                sum = sum.plus(record.getValue());
            }
        }
        changedSinceRequest.forEach((key, contribution) -> {
            if (key.compareTo(upTo) <= 0) {
                sum = sum.plus(contribution);
            }
        });
        changedSinceRequest.clear();
        position = upTo;
        return true;
    }
}
