package coterie.http.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.ReadinessGate;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Handles {@code /v1/cluster/upgrade}: shows the state of an upgrade, and makes it final. */
public record UpgradeRoutes(
        ClusterView cluster,
        ClusterChanges changes,
        MetadataProposer proposer,
        ReadinessGate gate) {

    /**
     * The state of the upgrade to the responding node's version.
     *
     * @param waitingFor the members that are unreachable or run an older version
     * @param becomingStrict the buckets with properties whose quorum a migration changes from
     *     sloppy to strict; absent if it changes none, not even the default
     */
    public record Document(
            String clusterVersion,
            String nodeVersion,
            @JsonProperty("final") boolean isFinal,
            List<String> waitingFor,
            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> becomingStrict) {}

    public void get(HttpExchange exchange) {
        exchange.sendJson(200, describe(cluster.metadata()));
    }

    public void makeFinal(HttpExchange exchange) {
        ClusterMetadata state = cluster.metadata();
        // A node that waits for a migration serves nothing else. Without a leader, its access
        // tokens may be outdated, and nothing could be committed.
        if (!state.needsMigration() || changes.metadataLog().leader() == null) {
            gate.requireOpenForMembership(exchange);
        }
        Document upgrade = describe(state);
        if (upgrade.isFinal()) {
            exchange.sendJson(200, upgrade);
            return;
        }
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        if (state.supports(ClusterVersion.LATEST)) {
            respondOnceFinal(exchange, timeoutNanos);
            return;
        }
        String obstacle = obstacle(state, upgrade);
        if (obstacle != null && !state.needsMigration()) {
            throw conflict(obstacle);
        }
        // Only the previous version lets a cluster remove a dead member or finish a ring change.
        ClusterVersion version = obstacle == null ? ClusterVersion.LATEST : ClusterVersion.PREVIOUS;
        // The command has no effect in another epoch, whose members were not checked.
        proposer.propose(
                exchange,
                new Command.Upgrade(version, state.membership().epoch()),
                timeoutNanos,
                "the cluster's version",
                committed -> {
                    if (!committed.supports(version)) {
                        throw conflict("the ring changed meanwhile; try again");
                    }
                    if (obstacle != null) {
                        throw conflict(
                                "the cluster now has version %s, but %s"
                                        .formatted(version.label(), obstacle));
                    }
                    respondOnceFinal(exchange, timeoutNanos);
                });
    }

    private static @Nullable String obstacle(ClusterMetadata state, Document upgrade) {
        if (!upgrade.waitingFor().isEmpty()) {
            return "the members %s are unreachable or older than %s; start, upgrade or remove them"
                    .formatted(upgrade.waitingFor(), upgrade.nodeVersion());
        }
        return state.membership().pendingChange() == null
                ? null
                : "a ring change is in progress; wait for it, or cancel it";
    }

    private void respondOnceFinal(HttpExchange exchange, long timeoutNanos) {
        proposer.awaitMetadata(
                exchange,
                ClusterMetadata::isUpgradeFinal,
                timeoutNanos,
                _ -> {
                    Document upgrade = describe(cluster.metadata());
                    if (upgrade.isFinal()) {
                        exchange.sendJson(200, upgrade);
                    } else {
                        exchange.sendProblem(
                                Problem.notReady(
                                        "the migration can no longer be rolled back, and ends by"
                                                + " itself once all members are up, and their"
                                                + " hints and repairs are done; see 'coterie status'"));
                    }
                });
    }

    private Document describe(ClusterMetadata state) {
        boolean isFinal = state.isUpgradeFinal();
        List<String> waitingFor =
                state.membership().states().keySet().stream()
                        .filter(member -> !isFinal && !isUpgraded(member))
                        .map(NodeId::value)
                        .toList();
        return new Document(
                state.version().label(),
                ClusterVersion.LATEST.label(),
                isFinal,
                waitingFor,
                state.isSloppyByDefault() ? becomingStrict(state) : null);
    }

    private static List<String> becomingStrict(ClusterMetadata state) {
        return state.buckets().entrySet().stream()
                .filter(bucket ->
                        !bucket.getValue().equals(bucket.getValue().strictIfOverlapping()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private boolean isUpgraded(NodeId member) {
        return member.equals(cluster.self())
                || (cluster.isReachable(member) && changes.runsLatestVersion(member));
    }

    private static RequestRejectedException conflict(String reason) {
        return new RequestRejectedException(
                Problem.of(ProblemCode.CONFLICT, "the upgrade is not final: " + reason));
    }
}
