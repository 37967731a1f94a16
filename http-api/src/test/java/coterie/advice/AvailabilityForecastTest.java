package coterie.advice;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.quorum.Outage;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AvailabilityForecastTest {
    @Test
    void bucketThatTheCallerMayNotReadCountsButIsNotNamed() {
        List<NodeId> nodes = Stream.of("n1", "n2", "n3").map(NodeId::new).toList();
        BucketProperties all =
                new BucketProperties(
                        3,
                        ReplicaCount.Symbolic.ALL,
                        ReplicaCount.Symbolic.ALL,
                        Quorum.Kind.STRICT,
                        BucketProperties.Conflict.SIBLINGS);
        ClusterMetadata metadata =
                ClusterMetadata.initial(Ring.initial(nodes.stream().map(Member::of).toList(), 8))
                        .apply(new Command.SetBucket("secret", all))
                        .state();
        Outage healthy = new Outage(metadata, nodes, true);

        AvailabilityForecast shown =
                AvailabilityForecast.of(healthy, List.of(), nodes.subList(0, 1), _ -> true);
        AvailabilityForecast hidden =
                AvailabilityForecast.of(healthy, List.of(), nodes.subList(0, 1), _ -> false);

        assertThat(shown.toString()).contains("secret");
        assertThat(hidden.toString()).doesNotContain("secret");
        assertThat(hidden.available()).isFalse();
    }
}
