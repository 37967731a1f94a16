package coterie.http;

import coterie.replication.agreed.StrongTerms;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongStatus;
import coterie.replication.cluster.ClusterView;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Shows what strong keys wait for at this node, as metrics and in {@code /v1/node}. */
record StrongGauges(ClusterView cluster, StrongKeys keys) {

    void show(MeterRegistry registry) {
        gauge(
                registry,
                "waiting.keys",
                "Keys whose requests wait for more replicas",
                StrongStatus::waitingKeys);
        gauge(
                registry,
                "unrepaired.keys",
                "Keys that the last sweep could not repair",
                StrongStatus::unrepairedKeys);
        gauge(
                registry,
                "learning.partitions",
                "Partitions whose keys remain to be fetched",
                StrongStatus::learningPartitions);
        gauge(
                registry,
                "lost.partitions",
                "Partitions with too few remaining replicas",
                StrongStatus::lostPartitions);
    }

    private void gauge(
            MeterRegistry registry,
            String name,
            String description,
            ToDoubleFunction<StrongStatus> value) {
        Gauge.builder("coterie.strong." + name, () -> value.applyAsDouble(keys.strongStatus()))
                .description(description)
                .register(registry);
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
