package coterie.cluster.testkit;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.ring.Membership;
import coterie.ring.Ring;

/** Cluster metadata at the latest version, which a real cluster reaches before it is ready. */
public final class TestMetadata {
    private TestMetadata() {}

    public static ClusterMetadata of(Ring ring) {
        return of(Membership.initial(ring));
    }

    public static ClusterMetadata of(Membership membership) {
        return ClusterMetadata.initial(membership.ring())
                .with(membership)
                .upgradedTo(ClusterVersion.LATEST);
    }
}
