package coterie.http.admin;

import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.cluster.status.LagReport;
import coterie.console.RegionStatus;
import coterie.document.HintsDocument;
import coterie.document.HintsDocument.Unverified;
import coterie.document.NodeDocument;
import coterie.http.edge.HttpExchange;
import coterie.node.safety.MemberSafety;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import coterie.telemetry.Meters;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code /v1/hints} and {@code /v1/anti-entropy}, which report how far replicas are from
 * converging.
 */
public final class RepairRoutes {

    private final NodeId self;
    private final RepairStatus status;
    private final HintGauges hintGauges;
    private final RegionMonitor regionMonitor;
    private volatile RepairStatus.RepairState latestState = RepairStatus.RepairState.NONE;
    private volatile LagReport latestLag = LagReport.UNKNOWN;

    public RepairRoutes(
            ClusterView cluster, ClusterChanges changes, RepairStatus status, Meters meters) {
        this.self = cluster.self();
        this.status = status;
        this.hintGauges = new HintGauges(cluster, status, meters);
        this.regionMonitor = new RegionMonitor(cluster, changes, status, meters);
    }

    List<RegionStatus> regions(RepairStatus.RepairState state) {
        return regionMonitor.regions(state);
    }

    /**
     * Returns this node's hints by target, and the replicas that may lack writes for which no hint
     * exists.
     */
    public void hints(HttpExchange exchange) {
        exchange.sendJson(200, new HintsDocument(hintTargets(), unverified()));
    }

    /** One entry for each target of a hint. */
    List<HintsDocument.Target> hintTargets() {
        long now = status.wallMillis();
        return status.hints().stream()
                .map(count ->
                        new HintsDocument.Target(
                                count.target().value(),
                                count.hints(),
                                count.bytes(),
                                ageSeconds(count, now)))
                .toList();
    }

    /** Never negative, even if the clock was set back. */
    static long ageSeconds(HintBacklog count, long nowMillis) {
        return Math.max(0, nowMillis - count.oldestCreatedAtMillis()) / 1000;
    }

    /**
     * One entry for each node and partition that may lack writes until anti-entropy repair has run.
     */
    List<Unverified> unverified() {
        List<Unverified> entries = new ArrayList<>();
        unverifiedByMember()
                .forEach((member, partitions) ->
                        partitions.forEach(id -> entries.add(new Unverified(member, id))));
        return entries;
    }

    /** The partitions of {@link #unverified}, grouped by member. */
    Map<String, Set<Integer>> unverifiedByMember() {
        return MemberSafety.unverifiedBy(self, status.pendingRepairs());
    }

    /** Returns the progress of the latest anti-entropy round. */
    public void antiEntropy(HttpExchange exchange) {
        exchange.sendJson(200, status.antiEntropy());
    }

    /** Starts an anti-entropy round, even if periodic rounds are disabled. */
    public void startRound(HttpExchange exchange) {
        status.startRound(round ->
                exchange.runOnEventLoop(() -> exchange.sendJson(202, Map.of("round", round))));
    }

    /** Names only the lost keys that the caller may read. */
    ScrubStatus scrubStatus(HttpExchange exchange) {
        Credential caller = exchange.telemetry().caller();
        return status.scrub().namingOnly(bucket -> caller.allows(Grant.Role.READ, bucket));
    }

    public void scrub(HttpExchange exchange) {
        exchange.sendJson(200, scrubStatus(exchange));
    }

    public void startScrub(HttpExchange exchange) {
        status.startScrub(
                () -> exchange.runOnEventLoop(() -> exchange.sendJson(202, scrubStatus(exchange))));
    }

    /** Replaces the rows of the gauges, so no scrape may run at the same time. */
    void publishGauges() {
        hintGauges.refresh();
        regionMonitor.refresh(latestState, latestLag);
    }

    /**
     * Collects the current repair state from the shards, and then runs the callback on the
     * exchange's event loop.
     */
    void refresh(HttpExchange exchange, Runnable onRefreshed) {
        status.collectRepairState(state ->
                status.reportLag(lag ->
                        exchange.runOnEventLoop(() -> {
                            latestState = state;
                            latestLag = lag;
                            onRefreshed.run();
                        })));
    }

    /**
     * The state of anti-entropy repair for each partition and peer, as of the last {@link
     * #refresh}.
     */
    NodeDocument.AntiEntropy antiEntropyDocument() {
        RepairStatus.RepairState state = latestState;
        long neverVerified = state.neverVerified();
        return new NodeDocument.AntiEntropy(
                status.antiEntropy(),
                new NodeDocument.Trees(state.trustedTrees(), state.untrustedTrees()),
                neverVerified > 0 ? null : formatTime(state.oldestVerifiedAtMillis()),
                neverVerified,
                status.backgroundBytesPerSecond(),
                state.sessions().stream().map(RepairRoutes::sessionDocument).toList());
    }

    private static NodeDocument.PeerRepair sessionDocument(PeerRepairStatus session) {
        String outcome = session.lastOutcome();
        return new NodeDocument.PeerRepair(
                session.partition().value(),
                session.peer().value(),
                formatTime(session.verifiedAtMillis()),
                outcome.isEmpty() ? null : outcome.toLowerCase(Locale.ROOT).replace('_', '-'));
    }

    private static @Nullable String formatTime(long millis) {
        return millis == 0 ? null : Instant.ofEpochMilli(millis).toString();
    }

    public void registerMetrics(Meters meters) {
        meters.gauge(
                "coterie.unverified.partitions",
                "Pairs of node and partition that await anti-entropy repair",
                () -> unverified().size());
        meters.gauge(
                "coterie.anti.entropy.oldest.verified.age.seconds",
                "The time since the oldest successful anti-entropy repair",
                this::oldestVerifiedAgeSeconds);
        meters.gauge(
                "coterie.anti.entropy.never.verified",
                "Pairs of partition and peer not yet compared since startup",
                () -> latestState.neverVerified());
        meters.gauge(
                "coterie.anti.entropy.untrusted.trees",
                "Partitions whose Merkle trees must be rebuilt",
                () -> latestState.untrustedTrees());
        meters.gauge(
                "coterie.background.bytes.per.second",
                "The current rate limit of background work",
                status::backgroundBytesPerSecond);
        meters.gauge(
                "coterie.storage.unrepaired.rows",
                "Corrupt rows that are not repaired yet",
                () -> status.scrub().unrepaired() + status.scrub().lost().count());
        meters.gauge(
                "coterie.scrub.last.timestamp.seconds",
                "When the last scrub finished; 0 if none has since start",
                () -> status.scrub().finishedAtMillis() / 1e3);
    }

    private double oldestVerifiedAgeSeconds() {
        long oldest = latestState.oldestVerifiedAtMillis();
        return oldest == 0 ? 0 : Math.max(0, status.wallMillis() - oldest) / 1000.0;
    }
}
