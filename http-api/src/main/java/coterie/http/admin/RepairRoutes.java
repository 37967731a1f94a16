package coterie.http.admin;

import coterie.http.document.HintsDocument;
import coterie.http.document.HintsDocument.Unverified;
import coterie.http.document.NodeDocument;
import coterie.http.edge.HttpExchange;
import coterie.replication.membership.ClusterView;
import coterie.replication.repair.PeerRepairStatus;
import coterie.ring.NodeId;
import coterie.storage.HintCount;
import coterie.storage.PendingRepair;
import coterie.telemetry.Meters;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code /v1/hints} and {@code /v1/anti-entropy}, which report how far replicas are from
 * converging.
 */
public final class RepairRoutes {

    private final NodeId self;
    private final RepairStatus status;
    private final HintGauges hintGauges;
    private volatile RepairStatus.Comparisons latest = RepairStatus.Comparisons.NONE;

    public RepairRoutes(ClusterView cluster, RepairStatus status, Meters meters) {
        this.self = cluster.self();
        this.status = status;
        this.hintGauges = new HintGauges(cluster, status, meters);
    }

    /** The hints held here per target, and what no hint covers. */
    public void hints(HttpExchange exchange) {
        exchange.json(200, new HintsDocument(targets(), unverified()));
    }

    /** One entry for each target of a hint. */
    List<HintsDocument.Target> targets() {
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

    /** A clock that was set back makes no negative ages. */
    static long ageSeconds(HintCount count, long nowMillis) {
        return Math.max(0, nowMillis - count.oldestSinceMillis()) / 1000;
    }

    /** One entry for each node and partition that only a comparison of replicas can clear. */
    List<Unverified> unverified() {
        SortedSet<Unverified> all =
                new TreeSet<>(
                        Comparator.comparing(Unverified::target)
                                .thenComparingInt(Unverified::partition));
        for (PendingRepair owed : status.owed()) {
            NodeId target =
                    switch (owed.reason()) {
                        case MISSED_HINT -> owed.peer();
                        case EMPTY_START -> self;
                    };
            all.add(new Unverified(target.value(), owed.partition().value()));
        }
        return List.copyOf(all);
    }

    /** The same, as the partitions of each node. */
    Map<String, Set<Integer>> unverifiedByMember() {
        Map<String, Set<Integer>> all = new TreeMap<>();
        for (Unverified one : unverified()) {
            all.computeIfAbsent(one.target(), _ -> new TreeSet<>()).add(one.partition());
        }
        return all;
    }

    /** How the last round stands. */
    public void antiEntropy(HttpExchange exchange) {
        exchange.json(200, status.antiEntropy());
    }

    /** Begins a round, also where none begin by themselves. */
    public void startRound(HttpExchange exchange) {
        status.startRound(
                round -> exchange.onLoop(() -> exchange.json(202, Map.of("round", round))));
    }

    /** Asks the shards how their comparisons stand, for what the exchange shows next. */
    void refresh(HttpExchange exchange, Runnable next) {
        status.comparisons(comparisons ->
                exchange.onLoop(() -> {
                    latest = comparisons;
                    hintGauges.refresh();
                    next.run();
                }));
    }

    /** The state of anti-entropy as it was at the last {@link #refresh}, pair by pair. */
    NodeDocument.AntiEntropy comparisons() {
        RepairStatus.Comparisons comparisons = latest;
        long never = comparisons.neverVerified();
        return new NodeDocument.AntiEntropy(
                status.antiEntropy(),
                new NodeDocument.Trees(comparisons.trustedTrees(), comparisons.untrustedTrees()),
                never > 0 ? null : time(comparisons.oldestVerifiedAtMillis()),
                never,
                status.backgroundBytesPerSecond(),
                comparisons.exchanges().stream().map(RepairRoutes::pair).toList());
    }

    private static NodeDocument.Exchange pair(PeerRepairStatus exchange) {
        String ending = exchange.lastEnding();
        return new NodeDocument.Exchange(
                exchange.partition().value(),
                exchange.peer().value(),
                time(exchange.verifiedAtMillis()),
                ending.isEmpty() ? null : ending.toLowerCase(Locale.ROOT).replace('_', '-'));
    }

    private static @Nullable String time(long millis) {
        return millis == 0 ? null : Instant.ofEpochMilli(millis).toString();
    }

    /** Shows the debt as metrics. */
    public void show(Meters meters) {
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
                () -> latest.neverVerified());
        meters.gauge(
                "coterie.anti.entropy.untrusted.trees",
                "Partitions whose Merkle trees must be rebuilt",
                () -> latest.untrustedTrees());
        meters.gauge(
                "coterie.background.bytes.per.second",
                "The current rate limit of background work",
                status::backgroundBytesPerSecond);
    }

    private double oldestVerifiedAgeSeconds() {
        long oldest = latest.oldestVerifiedAtMillis();
        return oldest == 0 ? 0 : Math.max(0, status.wallMillis() - oldest) / 1000.0;
    }
}
