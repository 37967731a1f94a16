package coterie.replication.purge;

import coterie.ring.Key;
import coterie.storage.scan.TombstoneScan;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides which tombstones a {@link PurgePass} skips, because the replicas have just declined a
 * sample of them. Otherwise each pass would propose the whole backlog to a replica that has to keep
 * it.
 *
 * <p>A sample says nothing about other buckets, which have their own retention. The keys of a
 * collection share one hash and are adjacent in the index, so they count once in their bucket's
 * sample.
 */
final class DeclinedTombstones {

    /**
     * A pass skips the rest of a collection after this many of its keys were declined in a row, and
     * the rest of a bucket after this many of its key hashes were.
     */
    static final int SAMPLE_SIZE = PurgePass.MAX_BATCH_TOMBSTONES / 2;

    private final Map<String, Integer> hashesByBucket = new HashMap<>();
    private long lastHash;
    private int keysOfLastHash;

    /** Records the outcome of a proposal. */
    void record(TombstoneScan.Entry row, boolean isPurged) {
        Key key = row.key();
        if (!isTombstone(row)) {
            return;
        }
        if (isPurged) {
            hashesByBucket.remove(key.bucket());
            keysOfLastHash = 0;
        } else if (keysOfLastHash > 0 && key.hash() == lastHash) {
            keysOfLastHash++;
        } else {
            hashesByBucket.merge(key.bucket(), 1, Integer::sum);
            lastHash = key.hash();
            keysOfLastHash = 1;
        }
    }

    boolean shouldSkip(TombstoneScan.Entry row) {
        return isTombstone(row)
                && ((row.key().hash() == lastHash && keysOfLastHash >= SAMPLE_SIZE)
                        || hashesByBucket.getOrDefault(row.key().bucket(), 0) >= SAMPLE_SIZE);
    }

    /**
     * Whether the row is a tombstone, and not a long context to prune. A change feed makes replicas
     * retain only tombstones, so contexts neither count in a sample nor are skipped.
     */
    private static boolean isTombstone(TombstoneScan.Entry row) {
        return row.prunableEntries().isEmpty();
    }
}
