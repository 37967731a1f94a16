package coterie.cli.endtoend.features;

import coterie.cli.testkit.CounterLoad;
import coterie.cli.testkit.LoadGate;
import coterie.cli.testkit.PartitionableCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests map counters under {@code kill -9} and network partitions of real nodes. */
class MapProcessesTest {

    private static final int CLIENTS = 32;
    private static final int FAULTS = 6;

    @TempDir private Path directory;

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void incrementsAreCountedCorrectlyUnderFaults() {
        run(1_000);
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void hundredThousandIncrementsAreCountedCorrectlyUnderFaults() {
        run(100_000);
    }

    private void run(int increments) {
        try (PartitionableCluster cluster =
                        new PartitionableCluster(directory, 3, "--partitions=8").startAll();
                CounterLoad load =
                        new CounterLoad(
                                CLIENTS,
                                new LoadGate(),
                                cluster.url(0),
                                cluster.url(1),
                                cluster.url(2))) {
            int step = increments / (2 * FAULTS + 1);
            for (int fault = 0; fault < FAULTS; fault++) {
                load.awaitStarted(step);
                if (fault % 2 == 0) {
                    cluster.kill(fault / 2);
                    cluster.start(fault / 2);
                    load.awaitStarted(step);
                } else {
                    cluster.isolateFirstNodes(1 + fault / 2 % 2);
                    load.awaitStarted(step);
                    cluster.heal();
                }
            }
            load.awaitStarted(step);
            load.stopAndVerifyCounts();
        }
    }
}
