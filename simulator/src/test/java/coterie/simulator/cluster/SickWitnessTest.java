package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.Message;
import coterie.cluster.message.NodeMessage.HealthMessage.HealthReport;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PositionReport;
import coterie.cluster.status.Health;
import coterie.node.Node;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rollback detection must not rely on a witness that can store nothing. */
class SickWitnessTest {

    @ParameterizedTest
    @CsvSource({"HEALTHY, false", "DISK_FAILED, true"})
    void aReplicaTellsASecondWitnessOnlyIfTheCoordinatorHasNoDisk(
            Health health, boolean tellsAnother) {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        NodeId coordinator = cluster.node(0).self();
        Node replica = cluster.node(1);
        long runId = replica.rollbackWitnesses().positionReport().runId();
        List<NodeId> witnesses = new ArrayList<>();
        cluster.interceptor.dropFilter =
                (to, message) -> {
                    Message carried =
                            message instanceof PeerReply.Stored stored
                                    ? stored.position()
                                    : message;
                    if (carried instanceof PositionReport report && report.runId() == runId) {
                        witnesses.add(to);
                    }
                    return false;
                };
        replica.peerListener()
                .onMessage(coordinator, new HealthReport(replica.topology().epoch(), health, 0));

        cluster.put(0, NamedValues.create("a", 0), null, 3);

        assertThat(witnesses).contains(coordinator).hasSize(tellsAnother ? 2 : 1);
    }
}
