package coterie.http;

import coterie.replication.agreed.StrongTerms;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongStatus;
import coterie.replication.cluster.ClusterView;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.LinkedHashMap;
import java.util.Map;

/** Shows what strong keys wait for at this node, as metrics and in {@code /v1/node}. */
record StrongGauges(ClusterView cluster, StrongKeys keys) {

    void show(Meters meters) {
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

    Map<String, Object> document(MeterRegistry registry) {
        StrongTerms terms = cluster.agreed().strong();
        StrongStatus status = keys.strongStatus();
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("inUse", terms.areInUse());
        document.put("copies", terms.copies());
        document.put("rounds", count(registry, "strong-round"));
        document.put("secondRounds", count(registry, "strong-second-round"));
        document.put("refusedBallots", count(registry, "strong-ballot-refused"));
        document.put("unknownOutcomes", count(registry, "strong-outcome-unknown"));
        document.put("waitingKeys", status.waitingKeys());
        document.put("unrepairedKeys", status.unrepairedKeys());
        document.put("learningPartitions", status.learningPartitions());
        document.put("lostPartitions", status.lostPartitions());
        return document;
    }

    private static long count(MeterRegistry registry, String event) {
        FunctionCounter counter =
                registry.find("coterie.events").tag("event", event).functionCounter();
        return counter == null ? 0 : (long) counter.count();
    }
}
