package coterie.replication.repair;

import coterie.ring.Key;
import coterie.storage.TombstoneScan;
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

    /** This many declined keys in a row are a sample of a collection, and hashes of a bucket. */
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

    /** A feed does not retain long contexts, so they are no part of a sample. */
    private static boolean isTombstone(TombstoneScan.Entry row) {
        return row.prunableEntries().isEmpty();
    }
}
