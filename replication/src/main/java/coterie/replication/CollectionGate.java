package coterie.replication;

import coterie.replication.api.Failure;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.Key;
import java.util.function.Consumer;

/** Rejects requests for collections until every member places their keys in the same way. */
record CollectionGate(ClusterView cluster, Shards shards) {

    boolean admits(String bucket, Consumer<? super Failure> rejected) {
        return !Key.hasCollections(bucket) || admitsCollections(rejected);
    }

    boolean admitsCollections(Consumer<? super Failure> rejected) {
        boolean isSupported = cluster.agreed().supports(ClusterVersion.V0_3);
        if (!isSupported) {
            shards.first().post(() -> rejected.accept(Failure.NotReady.NO_COLLECTIONS));
        }
        return isSupported;
    }
}
