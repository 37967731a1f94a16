package coterie.http.edge;

import coterie.replication.api.Failure;
import coterie.replication.api.Quorum;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.Key;
import org.jspecify.annotations.Nullable;

/** Rejects requests for features that the cluster's version does not have yet. */
public final class VersionGate {

    private VersionGate() {}

    public static void require(ClusterView cluster, ClusterVersion version, String feature) {
        if (!cluster.metadata().supports(version)) {
            throw new RequestRejectedException(
                    Problem.notReady(Failure.NotReady.untilUpgrade(feature).reason()));
        }
    }

    /** Earlier releases cannot decode the quorum kind local, in a message or in the metadata. */
    public static void requireQuorumSupport(ClusterView cluster, Quorum.@Nullable Kind kind) {
        if (kind == Quorum.Kind.LOCAL) {
            require(cluster, ClusterVersion.V0_4, "a local quorum");
        }
    }

    /** Keeps a bucket name or pattern that version 0.2.0 cannot parse out of the metadata log. */
    public static void requireBucketNameSupport(ClusterView cluster, String bucket) {
        if (Key.hasCollections(bucket)) {
            require(cluster, ClusterVersion.V0_3, "a bucket name that ends in '@'");
        }
    }
}
