package coterie.cli.endtoend.features;

import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.SessionLoad;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests sessions whose requests go to random node processes. Hints are disabled, so that a replica
 * that misses a write stays stale.
 */
@Tag("long")
@Tag("end-to-end")
class SessionProcessesTest {

    private static final int NODES = 5;
    private static final int READS = 60;
    private static final int WRITES = 12;

    @TempDir private Path directory;

    @Test
    void sessionsNeverReadOlderValuesUnderPartitionsKillsAndChangesOfN() {
        try (PartitionableCluster cluster =
                new PartitionableCluster(
                                directory, NODES, "--hints.enabled=false", "--partitions=16")
                        .startAll()) {
            SessionLoad load = new SessionLoad(cluster, NODES);

            load.setReplicaCount(3);
            load.runRequests(READS, WRITES);
            cluster.isolateFirstNodes(3);
            load.runRequests(READS, WRITES);
            load.setReplicaCount(5);
            cluster.heal();
            cluster.isolateFirstNodes(2);
            load.runRequests(READS, WRITES);
            cluster.heal();
            cluster.kill(2);
            load.setReplicaCount(2);
            load.runRequests(READS, WRITES);
            cluster.start(2);
            cluster.kill(3);
            load.runRequests(READS, WRITES);
        }
    }
}
