package coterie.http.admin;

import coterie.replication.membership.ClusterView;
import coterie.ring.NodeId;
import coterie.storage.HintCount;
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

    /** Shows what is so now, until the next time. */
    synchronized void refresh() {
        long now = status.wallMillis();
        SortedMap<NodeId, HintCount> counts = new TreeMap<>();
        for (NodeId member : cluster.agreed().membership().states().keySet()) {
            counts.put(member, new HintCount(member, 0, 0, now));
        }
        counts.remove(cluster.self());
        status.hints().forEach(count -> counts.put(count.target(), count));
        show(hints, counts, HintCount::hints);
        show(bytes, counts, HintCount::bytes);
        show(ages, counts, count -> RepairRoutes.ageSeconds(count, now));
    }

    private static void show(
            MultiGauge gauge,
            SortedMap<NodeId, HintCount> counts,
            ToLongFunction<HintCount> value) {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        counts.forEach((target, count) ->
                rows.add(
                        MultiGauge.Row.of(
                                Tags.of("target", target.value()), value.applyAsLong(count))));
        gauge.register(rows, true);
    }
}
