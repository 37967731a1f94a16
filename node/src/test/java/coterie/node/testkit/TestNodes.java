package coterie.node.testkit;

import coterie.cluster.environment.Environment;
import coterie.cluster.environment.StateStore;
import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.testkit.NoOpListener;
import coterie.consensus.member.DurableState;
import coterie.replication.rollback.RollbackInputs;
import coterie.replication.rollback.RunHistory;
import coterie.ring.NodeId;

/** The parts of a node that starts with an empty directory, outside a {@link ScriptedCluster}. */
public final class TestNodes {
    private TestNodes() {}

    public static RollbackInputs firstRun(long runId, Environment environment) {
        StateStore store = (_, onDurable) -> environment.schedule(0, onDurable);
        return new RollbackInputs(runId, RunHistory.NONE, 1, store, 0, false, 0, 0);
    }

    /** An initial member's Paxos log, which is not kept. */
    public static MetadataLog log(NodeId self, ClusterMetadata initial, Environment environment) {
        var state =
                DurableState.fresh(
                        BootstrapSnapshot.snapshot(initial, 3),
                        environment.random().nextLong() | 1);
        StateStore store = (_, onDurable) -> onDurable.run();
        return new MetadataLog(self, state, store, environment, new NoOpListener());
    }
}
