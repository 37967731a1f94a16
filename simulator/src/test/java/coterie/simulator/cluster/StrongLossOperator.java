package coterie.simulator.cluster;

import coterie.cluster.metadata.Command;
import coterie.cluster.status.StrongStatus;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * An operator who accepts a loss of strong keys if the healed cluster keeps reporting it. A loss
 * that the injected failures cannot explain is a violation.
 */
final class StrongLossOperator {

    static final long TICK_NANOS = 1_000 * Scenario.MILLIS;

    /** A loss is accepted after it has been reported for this many consecutive ticks. */
    private static final int ACCEPT_LOSS_AFTER_TICKS = 30;

    private final SimulatedCluster cluster;
    private final Runnable beforeFirstAcceptance;
    private final Set<NodeId> nodesWithDataLoss = new TreeSet<>();
    private int ticksWithLoss;
    private boolean hasAcceptedLoss;

    StrongLossOperator(SimulatedCluster cluster, Runnable beforeFirstAcceptance) {
        this.cluster = cluster;
        this.beforeFirstAcceptance = beforeFirstAcceptance;
    }

    void onRegisterCorrupted(NodeId node) {
        nodesWithDataLoss.add(node);
    }

    /** Called periodically once failures have ended, usually every {@link #TICK_NANOS}. */
    void tick() {
        StrongStatus status = status();
        // RepairPhaseNemesis partitions the network after healing, and no key can be repaired
        // across a partition.
        boolean isLossReported =
                status.lostPartitions() + status.unrepairedKeys() > 0
                        && !cluster.network().isPartitioned();
        ticksWithLoss = isLossReported ? ticksWithLoss + 1 : 0;
        if (ticksWithLoss >= ACCEPT_LOSS_AFTER_TICKS) {
            ticksWithLoss = 0;
            if (!hasAcceptedLoss) {
                beforeFirstAcceptance.run();
            }
            hasAcceptedLoss = true;
            cluster.servingProcesses()
                    .getFirst()
                    .node()
                    .propose(
                            new Command.AcceptLoss(cluster.topology().epoch()),
                            5 * TICK_NANOS,
                            _ -> {});
        }
    }

    StrongStatus status() {
        return cluster.servingProcesses().stream()
                .map(server -> server.node().strongKeys().strongStatus())
                .reduce(StrongStatus.NONE, StrongStatus::plus);
    }

    /** Whether all ring changes have ended, and no strong key is blocked or awaits repair. */
    boolean isSettled() {
        return !cluster.servingProcesses().isEmpty()
                && !cluster.hasPendingRingChanges()
                && status().equals(StrongStatus.NONE);
    }

    boolean hasAcceptedLoss() {
        return hasAcceptedLoss;
    }

    /** A majority of three replicas survives whatever happens to one node. */
    List<String> violations() {
        cluster.nodesIncludingRetired().stream()
                .filter(node -> cluster.machine(node).hasLostDataSince(0))
                .forEach(nodesWithDataLoss::add);
        return hasAcceptedLoss
                        && nodesWithDataLoss.size() < 2
                        && cluster.minPartitionOwnerCount() > 2
                ? List.of(
                        "a loss had to be accepted, though only "
                                + nodesWithDataLoss
                                + " lost data")
                : List.of();
    }
}
