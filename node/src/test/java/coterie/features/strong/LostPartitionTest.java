package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.key;
import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static coterie.features.strong.StrongScriptedCluster.read;
import static coterie.features.strong.StrongScriptedCluster.registerDisk;
import static coterie.features.strong.StrongScriptedCluster.start;
import static coterie.features.strong.StrongScriptedCluster.sweep;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.Command;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.PartitionId;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RegisterRowReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a replica loses its votes one partition at a time. */
class LostPartitionTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());
    private final List<String> keys = IntStream.range(0, 4).mapToObj(i -> keyIn(i, "k")).toList();

    @BeforeEach
    void writeOneKeyInEachPartition() {
        cluster.advanceMillis(6_000);
        keys.forEach(key -> putOrDelete(cluster, "n1", key, "v"));
    }

    private String keyIn(int partition, String prefix) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> prefix + i)
                .filter(name ->
                        cluster.membership().ring().partitioner().of(key(name)).value()
                                == partition)
                .findFirst()
                .orElseThrow();
    }

    private void corruptRow(String node, int partition) {
        cluster.shard(node).requestFlush();
        cluster.advanceMillis(20);
        byte[] row = RegisterRowReader.partitionRowKey(new PartitionId(partition));
        cluster.disk(node).loseRow(ShardTable.REGISTERS, row);
        cluster.disk(node).table(ShardTable.REGISTERS).put(row, new byte[0]);
    }

    private void loseAnotherPartitionOnEachNode() {
        NODES.forEach(node -> corruptRow(node, NODES.indexOf(node)));
        NODES.forEach(cluster::crash);
        NODES.forEach(node -> start(cluster, node));
        cluster.advanceMillis(10_000);
    }

    private void assertReadableWithout(String node) {
        cluster.crash(node);
        assertThat(keys).map(key -> read(cluster, "n2", key)).containsOnly("v");
    }

    private void finishJoin() {
        start(cluster, "n4");
        for (int step = 0; step < 2; step++) {
            cluster.advanceMillis(10_000);
            cluster.advanceRingChange();
        }
    }

    @Test
    void nodesThatLoseDifferentPartitionsAllCatchUp() {
        loseAnotherPartitionOnEachNode();

        assertReadableWithout("n1");
    }

    @Test
    void partitionsThatAreLostDuringARingChangeCatchUp() {
        cluster.join("n4");
        cluster.advanceMillis(1_000);
        loseAnotherPartitionOnEachNode();
        finishJoin();

        assertReadableWithout("n1");
    }

    @Test
    void salvageOfAVanishedRowSparesTheNeighbouringPartitions() throws IOException {
        cluster.stop("n2");
        cluster.disk("n2")
                .loseRow(
                        ShardTable.REGISTERS,
                        RegisterRowReader.partitionRowKey(new PartitionId(1)));
        cluster.salvage("n2");
        cluster.crash("n1");
        start(cluster, "n2");
        cluster.advanceMillis(6_000);

        assertThat(keys)
                .map(key -> read(cluster, "n2", key))
                .containsExactly("v", "QuorumNotMet", "v", "v");
    }

    @Test
    void runningNodeKeepsItsDiskId() {
        var disks = cluster.node("n2").metadata().strong().disks();
        corruptRow("n2", 0);

        sweep(cluster, List.of("n2"));

        assertThat(cluster.node("n2").metadata().strong().disks()).isEqualTo(disks);
        assertReadableWithout("n1");
    }

    @Test
    void lostPartitionWaitsForAnEpochThatThisRunRequested() {
        List<Runnable> requests = new ArrayList<>();
        corruptRow("n2", 0);
        for (int run = 1; run <= 2; run++) {
            cluster.crash("n2");
            cluster.start("n2");
            registerDisk(cluster, "n2", requests::add);
            cluster.advanceMillis(1_000);
            cluster.applyMetadata(new Command.BeginEpoch());
            cluster.advanceMillis(5_000);
            assertThat(requests).hasSize(run);
        }
        cluster.crash("n1");
        assertThat(keys)
                .map(key -> read(cluster, "n2", key))
                .containsExactly("QuorumNotMet", "v", "v", "v");

        requests.getLast().run();
        assertThat(read(cluster, "n2", keys.getFirst())).as("incomplete").isEqualTo("QuorumNotMet");

        start(cluster, "n1");
        cluster.advanceMillis(10_000);
        assertReadableWithout("n3");
    }

    @Test
    void newReplicaCatchesUpAlthoughEachSourceHasAnotherCorruptRegister() {
        for (int partition = 0; partition < keys.size(); partition++) {
            for (String node : NODES) {
                putOrDelete(cluster, "n1", keyIn(partition, node), "v");
                cluster.corrupt(node, key(keyIn(partition, node)));
            }
        }
        cluster.join("n4");
        finishJoin();

        assertReadableWithout("n1");
    }
}
