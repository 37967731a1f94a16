package coterie.cluster.membership;

import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.MemberAddress;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/** Creates the join requests of a node that runs this build. */
public final class JoinRequests {
    private JoinRequests() {}

    public static JoinRequest of(
            Member member,
            MemberAddress address,
            @Nullable NodeId replaces,
            @Nullable ClusterId cluster,
            JoinRequest.Formats formats) {
        return new JoinRequest(
                member,
                address,
                replaces,
                cluster,
                formats,
                ClusterVersion.LATEST.metadataFormat(),
                !member.isInHomeRegion(),
                null);
    }
}
