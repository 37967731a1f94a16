package coterie.node.testkit;

import coterie.cluster.environment.Environment;
import coterie.replication.rollback.RollbackInputs;
import coterie.replication.rollback.RunHistory;

/** The rollback inputs of a node whose test never restores its data directory. */
public final class TestRuns {
    private TestRuns() {}

    /** A run in an empty directory, whose history is not kept. */
    public static RollbackInputs first(long runId, Environment environment) {
        return new RollbackInputs(
                runId,
                RunHistory.NONE,
                1,
                (_, onDurable) -> environment.schedule(0, onDurable),
                0,
                false,
                0,
                0);
    }
}
