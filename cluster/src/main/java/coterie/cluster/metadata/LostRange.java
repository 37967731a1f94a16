package coterie.cluster.metadata;

import coterie.cluster.bucket.BucketProperties;
import coterie.ring.PartitionId;
import coterie.storage.row.LossMarker;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Partitions that have lost records with unknown keys from all their replicas. The affected buckets
 * are fixed when the loss happens, so a later change of n neither ends nor spreads it.
 *
 * @param n records with at most this N may be lost
 * @param bucketN by {@linkplain LossMarker#hashOf hash of the name}, the n that a bucket had then,
 *     or {@link #EXEMPT}. A bucket is omitted if the default n gives the same result
 */
public record LostRange(Set<PartitionId> partitions, int n, Map<Long, Integer> bucketN) {
    /** Stands for the n of a bucket that has been dropped since. */
    static final int EXEMPT = 0;

    public LostRange {
        partitions = Collections.unmodifiableSet(new TreeSet<>(partitions));
        bucketN = Collections.unmodifiableMap(new TreeMap<>(bucketN));
    }

    static LostRange of(Set<PartitionId> partitions, int n, Map<String, BucketProperties> buckets) {
        Map<Long, Integer> bucketN = new TreeMap<>();
        buckets.forEach((name, bucket) -> {
            if ((bucket.lowestN() <= n) != (BucketProperties.DEFAULT.n() <= n)) {
                bucketN.put(LossMarker.hashOf(name), bucket.lowestN());
            }
        });
        return new LostRange(partitions, n, bucketN);
    }

    /**
     * @param ownN the request's N if that is lower than its bucket's, and otherwise a larger number
     *     than any N
     */
    boolean affects(String bucket, int ownN) {
        int earlierN =
                bucketN.getOrDefault(LossMarker.hashOf(bucket), BucketProperties.DEFAULT.n());
        return earlierN != EXEMPT && Math.min(earlierN, ownN) <= n;
    }

    LostRange exempting(Set<Long> buckets) {
        Map<Long, Integer> next = new TreeMap<>(bucketN);
        buckets.forEach(bucket -> next.put(bucket, EXEMPT));
        return new LostRange(partitions, n, next);
    }
}
