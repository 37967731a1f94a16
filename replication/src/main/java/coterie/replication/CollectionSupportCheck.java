package coterie.replication;

import coterie.replication.api.Failure;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.Key;
import java.util.function.Consumer;

/**
 * Rejects requests for collections until every member runs a version that assigns their keys to the
 * same partitions.
 */
record CollectionSupportCheck(ClusterView cluster, Shards shards) {

    boolean checkBucket(String bucket, Consumer<? super Failure> onRejected) {
        return !Key.hasCollections(bucket) || checkSupported(onRejected);
    }

    boolean checkSupported(Consumer<? super Failure> onRejected) {
        boolean isSupported = cluster.metadata().supports(ClusterVersion.V0_3);
        if (!isSupported) {
            shards.first().post(() -> onRejected.accept(Failure.NotReady.NO_COLLECTIONS));
        }
        return isSupported;
    }
}
