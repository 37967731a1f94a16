package coterie.http.admin;

import coterie.cluster.api.StrongKeys;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.document.NodeDocument;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;

/** Reports this node's backlog of work on strong keys, as metrics and in {@code /v1/node}. */
public record StrongKeyGauges(ClusterView cluster, StrongKeys keys) {

    void registerMetrics(Meters meters) {
        meters.gauge(
                "coterie.strong.waiting.keys",
                "Keys whose requests wait for more replicas",
                () -> keys.strongStatus().waitingKeys());
        meters.gauge(
                "coterie.strong.unrepaired.keys",
                "Keys that the last sweep could not repair",
                () -> keys.strongStatus().unrepairedKeys());
        meters.gauge(
                "coterie.strong.learning.partitions",
                "Partitions whose keys remain to be fetched",
                () -> keys.strongStatus().learningPartitions());
        meters.gauge(
                "coterie.strong.lost.partitions",
                "Partitions with too few remaining replicas",
                () -> keys.strongStatus().lostPartitions());
    }

    NodeDocument.Strong document(MeterRegistry registry) {
        StrongKeyMetadata metadata = cluster.metadata().strong();
        return new NodeDocument.Strong(
                metadata.isInUse(),
                metadata.replicaCount(),
                count(registry, "strong-round"),
                count(registry, "strong-second-round"),
                count(registry, "strong-ballot-refused"),
                count(registry, "strong-outcome-unknown"),
                keys.strongStatus());
    }

    private static long count(MeterRegistry registry, String event) {
        FunctionCounter counter =
                registry.find("coterie.events").tag("event", event).functionCounter();
        return counter == null ? 0 : (long) counter.count();
    }
}
