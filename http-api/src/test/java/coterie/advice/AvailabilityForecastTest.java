package coterie.advice;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.testkit.TestMetadata;
import coterie.features.outage.Outage;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class AvailabilityForecastTest {
    private static BucketProperties bucket(int n, int r, int w, Quorum.Kind kind) {
        return new BucketProperties(
                n,
                new ReplicaCount.Exactly(r),
                new ReplicaCount.Exactly(w),
                kind,
                BucketProperties.Conflict.SIBLINGS);
    }

    /** The forecast for five nodes, of which two are down. */
    private static List<AvailabilityForecast.Keys> forecast(List<Command> commands) {
        List<NodeId> nodes = Stream.of("n1", "n2", "n3", "n4", "n5").map(NodeId::new).toList();
        ClusterMetadata metadata =
                TestMetadata.of(Ring.initial(nodes.stream().map(Member::of).toList(), 16));
        for (Command command : commands) {
            CommandResult result = metadata.apply(command);
            assertThat(result.rejection()).isNull();
            metadata = result.state();
        }
        return AvailabilityForecast.of(
                        new Outage(metadata, nodes, true),
                        nodes.subList(0, 1),
                        nodes.subList(1, 2),
                        _ -> true)
                .keys();
    }

    private static Command settled(String name, BucketProperties properties) {
        return new Command.SetBucket(name, properties, true);
    }

    /** Each differs from the first in one property. */
    static Stream<List<Command>> otherBuckets() {
        return Stream.of(
                List.of(settled("b", bucket(4, 2, 2, Quorum.Kind.STRICT))),
                List.of(settled("b", bucket(3, 3, 2, Quorum.Kind.STRICT))),
                List.of(settled("b", bucket(3, 2, 3, Quorum.Kind.STRICT))),
                List.of(settled("b", bucket(3, 2, 2, Quorum.Kind.SLOPPY))),
                List.of(
                        settled("b", bucket(1, 1, 1, Quorum.Kind.STRICT)),
                        new Command.SetBucket("b", bucket(3, 2, 2, Quorum.Kind.STRICT))));
    }

    @ParameterizedTest
    @MethodSource("otherBuckets")
    void bucketHasItsOwnForecastBesideASimilarOne(List<Command> other) {
        Command first = settled("a", bucket(3, 2, 2, Quorum.Kind.STRICT));

        List<AvailabilityForecast.Keys> both =
                forecast(Stream.concat(Stream.of(first), other.stream()).toList());

        assertThat(both.get(1))
                .isEqualTo(forecast(other).getFirst())
                .isNotEqualTo(both.getFirst().named("b"));
    }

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
                TestMetadata.of(Ring.initial(nodes.stream().map(Member::of).toList(), 8))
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
