package coterie.http.admin;

import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.status.Lag;
import coterie.cluster.status.LagReport;
import coterie.console.RegionStatus;
import coterie.ring.NodeId;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** Reports each region as this node sees it, also as metrics. Thread-safe. */
final class RegionMonitor {

    private final ClusterView cluster;
    private final ClusterChanges changes;
    private final RepairStatus repair;
    private final List<RegionGauge> gauges;
    private LagReport lag = LagReport.UNKNOWN;

    private record RegionGauge(MultiGauge gauge, ToDoubleFunction<RegionStatus> value) {

        void publish(List<RegionStatus> regions) {
            gauge.register(
                    regions.stream()
                            .<MultiGauge.Row<?>>map(region ->
                                    MultiGauge.Row.of(
                                            Tags.of("region", region.name()),
                                            value.applyAsDouble(region)))
                            .toList(),
                    true);
        }
    }

    RegionMonitor(ClusterView cluster, ClusterChanges changes, RepairStatus repair, Meters meters) {
        this.cluster = cluster;
        this.changes = changes;
        this.repair = repair;
        this.gauges =
                List.of(
                        new RegionGauge(
                                meters.multiGauge("coterie.region.members", "Members, by region"),
                                RegionStatus::members),
                        new RegionGauge(
                                meters.multiGauge(
                                        "coterie.region.reachable.members",
                                        "Members that this node reaches, by region"),
                                RegionStatus::reachable),
                        new RegionGauge(
                                meters.multiGauge("coterie.region.voters", "Voters, by region"),
                                RegionStatus::voters),
                        new RegionGauge(
                                meters.multiGauge(
                                        "coterie.region.oldest",
                                        "1 for the oldest region, and 0 for the others"),
                                region ->
                                        cluster.ring().regions().indexOf(region.name()) == 0
                                                ? 1
                                                : 0),
                        new RegionGauge(
                                meters.multiGauge(
                                        "coterie.region.lag.seconds",
                                        "For how long this node has known that a region may lack"
                                                + " writes of keys"),
                                this::lagSeconds),
                        new RegionGauge(
                                meters.multiGauge(
                                        "coterie.region.oldest.hint.age.seconds",
                                        "The age of the oldest hint, by the target's region"),
                                RegionStatus::oldestHintSeconds),
                        new RegionGauge(
                                meters.multiGauge(
                                        "coterie.region.oldest.repair.age.seconds",
                                        "The time since the oldest anti-entropy repair, by the peer's"
                                                + " region; NaN until all have run"),
                                region ->
                                        region.neverRepaired() > 0
                                                ? Double.NaN
                                                : region.oldestRepairSeconds()));
    }

    /** Updates the gauges, which keep their values until the next refresh. */
    synchronized void refresh(RepairStatus.RepairState state, LagReport newLag) {
        lag = newLag;
        List<RegionStatus> regions = regions(state);
        gauges.forEach(gauge -> gauge.publish(regions));
    }

    private long lagSeconds(RegionStatus region) {
        return Lag.longestSeconds(
                lag.lags(),
                cluster.metadata()
                        .membership()
                        .membersByRegion()
                        .getOrDefault(region.name(), List.of()));
    }

    List<RegionStatus> regions(RepairStatus.RepairState state) {
        return cluster.metadata().membership().membersByRegion().entrySet().stream()
                .map(region -> status(region.getKey(), region.getValue(), state))
                .toList();
    }

    private RegionStatus status(
            String region, List<NodeId> members, RepairStatus.RepairState state) {
        long nowMillis = repair.wallMillis();
        long oldestHintSeconds =
                repair.hints().stream()
                        .filter(backlog -> members.contains(backlog.target()))
                        .mapToLong(backlog -> RepairRoutes.ageSeconds(backlog, nowMillis))
                        .max()
                        .orElse(0);
        RepairStatus.RepairState repairs = state.limitedTo(members);
        long oldestRepairMillis = repairs.oldestVerifiedAtMillis();
        return new RegionStatus(
                region,
                members.size(),
                (int) members.stream().filter(cluster::isReachable).count(),
                (int) members.stream().filter(changes.metadataLog().voters()::contains).count(),
                oldestHintSeconds,
                oldestRepairMillis == 0 ? 0 : Math.max(0, nowMillis - oldestRepairMillis) / 1_000,
                repairs.neverVerified());
    }
}
