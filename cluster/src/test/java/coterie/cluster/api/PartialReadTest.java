package coterie.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure.ReplicaReport;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartialReadTest {

    @ParameterizedTest
    @CsvSource({
        "OK, 2, 2, SOME_PRIMARIES",
        "OK, 3, 2, NO_QUORUM",
        "UNREACHABLE, 1, 1, ONLY_FALLBACKS",
        "UNVERIFIED, 2, 2, ONLY_FALLBACKS"
    })
    void aPrimaryCountsIfItIsVerifiedAndTheReadMetR(
            ReplicaState primary, int r, int received, PartialRead expected) {
        List<ReplicaReport> reports =
                List.of(
                        new ReplicaReport(Target.primary(new NodeId("n1")), primary),
                        new ReplicaReport(
                                new Target(new NodeId("n4"), new NodeId("n2")), ReplicaState.OK));
        Failure read = new Failure.QuorumNotMet(r, received, reports, Failure.Outcome.NOTHING_DONE);

        assertThat(PartialRead.of(read)).isEqualTo(expected);
    }
}
