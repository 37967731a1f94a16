package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Epoch;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Purge;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that anti-entropy repair makes replicas converge without client reads. */
class RepairTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final int KEYS = 12;

    private final ClusterTranscript cluster = new ClusterTranscript(3, false);

    @Test
    void replicasThatMissedDifferentWritesConvergeWithoutReads() {
        for (int key = 0; key < KEYS; key++) {
            String isolated = NODES.get(key % 3);
            cluster.isolate(isolated);
            cluster.selectKey(key);
            cluster.write(key % 3 == 0 ? "n2" : "n1", "a", 3, 1);
            cluster.settle();
            cluster.healNetwork();
            cluster.settle();
        }

        repairAllNodes();

        assertThat(cluster.eventCount(Event.KEY_REPAIRED)).isEqualTo(KEYS);
        assertAllReplicasHaveAllKeys();
    }

    @Test
    void convergedReplicasNeedNoFurtherRepairs() {
        cluster.isolate("n3");
        cluster.write("n1", "a", 3, 1);
        cluster.settle();
        cluster.healNetwork();
        cluster.settle();

        repairAllNodes();
        int repaired = cluster.eventCount(Event.KEY_REPAIRED);
        repairAllNodes();
        repairAllNodes();

        assertThat(repaired).isPositive();
        assertThat(cluster.eventCount(Event.KEY_REPAIRED)).isEqualTo(repaired);
        assertThat(cluster.eventCount(Event.UNNECESSARY_KEY_REPAIR)).isZero();
        assertThat(cluster.eventCount(Event.REPAIR_SESSION_FAILED)).isZero();
    }

    @Test
    void wipedReplicaRecoversAllRecordsBeforeItIsVerified() {
        for (int key = 0; key < KEYS; key++) {
            cluster.selectKey(key);
            cluster.write("n1", "a", 3, 3);
            cluster.settle();
        }
        cluster.wipe("n2");
        cluster.settle();
        cluster.start("n2");
        cluster.advanceMillis(1);
        assertThat(cluster.isVerified("n2")).isFalse();

        cluster.settle();

        assertThat(cluster.isVerified("n2")).isTrue();
        assertAllReplicasHaveAllKeys();
    }

    @Test
    void wipedReplicaStaysUnverifiedWhileAPeerIsDown() {
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        cluster.crash("n3");
        cluster.wipe("n2");
        cluster.settle();
        cluster.start("n2");
        cluster.advanceMillis(30_000);
        assertThat(cluster.isVerified("n2")).isFalse();

        cluster.start("n3");
        cluster.advanceMillis(30_000);

        assertThat(cluster.isVerified("n2")).isTrue();
    }

    /**
     * A write with N=5 may be stored only on the wiped replica and on two nodes that a read with
     * N=3 does not query.
     */
    @Test
    void wipedReplicaIsUnverifiedWhileReplicasOfALargerNAreDown() {
        ClusterTranscript fiveNodes = new ClusterTranscript(5, false);
        fiveNodes.settle();
        fiveNodes.isolate("n1");
        fiveNodes.isolate("n2");
        fiveNodes.write("n3", "a", 5, 3);
        fiveNodes.settle();
        fiveNodes.wipe("n3");
        fiveNodes.crash("n4");
        fiveNodes.crash("n5");
        fiveNodes.healNetwork();
        fiveNodes.settle();
        fiveNodes.start("n3");
        fiveNodes.advanceMillis(30_000);
        fiveNodes.clearContext();
        fiveNodes.read("n1", 3, 3);
        fiveNodes.settle();

        assertThat(fiveNodes.violations()).isEmpty();
        assertThat(fiveNodes.eventCount(Event.REPLICA_UNVERIFIED)).isPositive();
    }

    /**
     * A write stored only on the wiped replica and the one node that is down had W=2 of 5, which
     * this read's quorum is not guaranteed to intersect.
     */
    @Test
    void wipedReplicaServesReadsWhoseGuaranteeDoesNotDependOnTheDownNode() {
        ClusterTranscript fiveNodes = new ClusterTranscript(5, false);
        fiveNodes.settle();
        fiveNodes.crash("n5");
        fiveNodes.wipe("n3");
        fiveNodes.settle();
        fiveNodes.start("n3");
        fiveNodes.advanceMillis(30_000);
        int unverified = fiveNodes.eventCount(Event.REPLICA_UNVERIFIED);
        fiveNodes.read("n3", 3, 2);
        fiveNodes.settle();

        assertThat(fiveNodes.isVerified("n3")).isFalse();
        assertThat(fiveNodes.eventCount(Event.REPLICA_UNVERIFIED)).isEqualTo(unverified);
        assertThat(fiveNodes.violations()).isEmpty();
    }

    @Test
    void corruptRecordIsRepairedWithoutARead() {
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        cluster.corruptRecord("n2");

        repairAllNodes();
        cluster.advanceMillis(120_000);

        assertThat(cluster.durableRecord("n2")).isInstanceOf(RecordLookup.Found.class);
        assertThat(cluster.durableRecord("n2").verified()).isTrue();
    }

    @Test
    void tombstoneIsPurgedOnAllReplicasAfterRepair() {
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        cluster.delete("n1", 3, 3);
        cluster.settle();
        assertThat(cluster.durableRecord("n2")).isInstanceOf(RecordLookup.Found.class);

        repairAllNodes();
        cluster.advanceMillis(120_000);

        for (String node : NODES) {
            assertThat(cluster.durableRecord(node)).isEqualTo(RecordLookup.Missing.MISSING);
        }
        int repaired = cluster.eventCount(Event.KEY_REPAIRED);
        repairAllNodes();
        assertThat(cluster.eventCount(Event.KEY_REPAIRED)).isEqualTo(repaired);
    }

    @Test
    void replicaRejectsPurgeThatItHasNotAgreedTo() {
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        cluster.delete("n1", 3, 3);
        cluster.settle();
        assertThat(cluster.durableRecord("n1")).isInstanceOf(RecordLookup.Found.class);

        if (cluster.durableRecord("n1") instanceof RecordLookup.Found(var record)) {
            cluster.injectMessage(
                    "n1",
                    "n2",
                    new RepairRequest.CollectTombstones(
                            1,
                            Epoch.FIRST,
                            cluster.partition(),
                            RepairRequest.Phase.DROP,
                            List.of(new Purge(ExpectedVersion.of(cluster.key(), record))),
                            List.of()));
        }
        cluster.settle();

        assertThat(cluster.eventCount(Event.PURGE_REJECTED)).isEqualTo(1);
        assertThat(cluster.durableRecord("n1")).isInstanceOf(RecordLookup.Found.class);
    }

    @Test
    void replicaThatMissedTheDeleteBlocksThePurge() {
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        cluster.crash("n3");
        cluster.delete("n1", 3, 2);
        cluster.settle();

        repairNodes(List.of("n1", "n2"));
        cluster.advanceMillis(600_000);
        assertThat(cluster.durableRecord("n1")).isInstanceOf(RecordLookup.Found.class);

        cluster.start("n3");
        cluster.settle();
        repairAllNodes();
        cluster.advanceMillis(120_000);
        repairAllNodes();
        for (String node : NODES) {
            assertThat(cluster.durableRecord(node).siblings().isAbsent()).isTrue();
        }
    }

    private void repairAllNodes() {
        repairNodes(NODES);
    }

    private void repairNodes(List<String> nodes) {
        for (String node : nodes) {
            cluster.startRepairRound(node);
            cluster.settle();
        }
    }

    private void assertAllReplicasHaveAllKeys() {
        for (int key = 0; key < KEYS; key++) {
            cluster.selectKey(key);
            for (String node : NODES) {
                assertThat(cluster.durableRecord(node).siblings().values())
                        .as("%s", node)
                        .hasSize(1);
            }
        }
        assertThat(cluster.violations()).isEmpty();
    }
}
