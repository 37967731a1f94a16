package coterie.http.admin;

import coterie.cluster.membership.ClusterView;
import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Gauges for the hints that this node holds for each other member. Gauges are added and removed as
 * membership changes. A former member keeps its gauges while hints for it remain. Thread-safe.
 */
final class HintGauges {

    private final ClusterView cluster;
    private final RepairStatus status;
    private final MultiGauge hints;
    private final MultiGauge bytes;
    private final MultiGauge ages;

    HintGauges(ClusterView cluster, RepairStatus status, Meters meters) {
        this.cluster = cluster;
        this.status = status;
        this.hints = meters.multiGauge("coterie.hints", "Hints held, by target");
        this.bytes = meters.multiGauge("coterie.hints.bytes", "Bytes of hints, by target");
        this.ages =
                meters.multiGauge(
                        "coterie.hints.oldest.age.seconds",
                        "The age of the oldest hint, by target");
    }

    /** Updates the gauges, which keep their values until the next refresh. */
    synchronized void refresh() {
        long now = status.wallMillis();
        SortedMap<NodeId, HintBacklog> counts = new TreeMap<>();
        for (NodeId member : cluster.metadata().membership().states().keySet()) {
            counts.put(member, new HintBacklog(member, 0, 0, now));
        }
        counts.remove(cluster.self());
        status.hints().forEach(count -> counts.put(count.target(), count));
        publish(hints, counts, HintBacklog::hints);
        publish(bytes, counts, HintBacklog::bytes);
        publish(ages, counts, count -> RepairRoutes.ageSeconds(count, now));
    }

    private static void publish(
            MultiGauge gauge,
            SortedMap<NodeId, HintBacklog> counts,
            ToLongFunction<HintBacklog> value) {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        counts.forEach((target, count) ->
                rows.add(
                        MultiGauge.Row.of(
                                Tags.of("target", target.value()), value.applyAsLong(count))));
        gauge.register(rows, true);
    }
}
