package coterie.simulator.cluster;

import coterie.cluster.membership.ClockStatus;
import coterie.cluster.status.Health;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.StrongStatus;
import coterie.node.Node;
import coterie.node.safety.MemberSafety;
import coterie.node.status.NodeSnapshot;
import coterie.ring.NodeId;
import coterie.storage.StorageStatistics;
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
        process.node()
                .repair()
                .snapshot(status ->
                        listener.accept(of(process, status, status.lag(), status.uncopied())));
    }

    static SimulatedReport of(
            SimulatedProcess process,
            NodeSnapshot status,
            LagReport lag,
            Map<String, Set<Integer>> uncopied) {
        Node node = process.node();
        return new SimulatedReport(
                true,
                node.healthOf(process.self()),
                status.isFull(),
                Set.of(),
                status.storage().stream().anyMatch(StorageStatistics::stopped),
                status.unrepairedRows(),
                status.scrub().lost().count(),
                0,
                !status.hints().isEmpty(),
                status.unverified(),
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
