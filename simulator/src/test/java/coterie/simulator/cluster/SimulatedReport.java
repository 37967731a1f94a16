package coterie.simulator.cluster;

import coterie.cluster.membership.ClockStatus;
import coterie.cluster.status.Health;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.StrongStatus;
import coterie.node.Node;
import coterie.node.NodeRepair;
import coterie.node.safety.MemberSafety;
import coterie.ring.NodeId;
import coterie.storage.StorageEngine;
import coterie.storage.testkit.SimulatedShard;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** What a simulated member reports for the safety verdict. */
record SimulatedReport(
        boolean ready,
        Health health,
        boolean full,
        Set<Integer> stoppedPartitions,
        boolean hasCorruptShard,
        long unrepairedRows,
        long losses,
        long divergedUpdates,
        boolean hasHints,
        Map<String, Set<Integer>> unverified,
        StrongStatus strong,
        List<String> awaitedMembers,
        ClockStatus clock,
        LagReport lag,
        Map<String, Set<Integer>> uncopied)
        implements MemberSafety {

    static void request(SimulatedProcess process, Consumer<SimulatedReport> listener) {
        NodeRepair repair = process.node().repair();
        repair.reportUncopied(
                uncopied -> repair.reportLag(lag -> listener.accept(of(process, lag, uncopied))));
    }

    static SimulatedReport of(
            SimulatedProcess process, LagReport lag, Map<String, Set<Integer>> uncopied) {
        Node node = process.node();
        List<StorageEngine> engines =
                process.shards().stream().<StorageEngine>map(SimulatedShard::engine).toList();
        return new SimulatedReport(
                true,
                node.healthOf(process.self()),
                engines.stream().anyMatch(StorageEngine::isFull),
                Set.of(),
                engines.stream().anyMatch(StorageEngine::isStopped),
                node.repair().scrubStatus().unrepaired()
                        + node.repair().scrubStatus().lost().count(),
                node.repair().scrubStatus().lost().count(),
                0,
                engines.stream().anyMatch(engine -> !engine.hintBacklogs().isEmpty()),
                MemberSafety.unverifiedBy(process.self(), node.repair().pendingRepairs()),
                node.strongKeys().strongStatus(),
                node.membersAwaitedForRollbackCheck().stream().map(NodeId::value).toList(),
                ClockStatus.HEALTHY,
                lag,
                uncopied);
    }

    @Override
    public boolean certificateExpired() {
        return false;
    }
}
