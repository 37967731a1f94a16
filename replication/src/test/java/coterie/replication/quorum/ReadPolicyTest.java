package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.testkit.TestRings;
import coterie.replication.quorum.ReadPolicy.Verdict;
import coterie.replication.quorum.ReadPolicy.WaitScope;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A sloppy read of three primaries, of which the last is reachable but unresponsive. */
class ReadPolicyTest {

    private static final PreferenceList LIST =
            TestRings.ringOf(3, 8).preferenceList(PartitionId.of(0), 3);

    @ParameterizedTest
    @CsvSource({
        "REPLACE, OK, PENDING, EXPECTED_QUORUMS, RESPOND",
        "REPLACE, PENDING, PENDING, EXPECTED_QUORUMS, WAIT",
        "REPLACE, OK, TIMEOUT, EXPECTED_QUORUMS, RESPOND",
        "REPLACE, UNVERIFIED, TIMEOUT, EXPECTED_QUORUMS, WAIT",
        "REPLACE, FAILED, FAILED, EXPECTED_QUORUMS, RESPOND",
        "RETURN, FAILED, FAILED, EXPECTED_QUORUMS, FAIL",
        "RETURN, OK, PENDING, EXPECTED_QUORUMS, RESPOND",
        "RETURN, OK, TIMEOUT, EXPECTED_QUORUMS, RESPOND",
        "RETURN, OK, TIMEOUT, REQUIRED_QUORUMS, RESPOND",
        "RETURN, FAILED, TIMEOUT, REQUIRED_QUORUMS, WAIT",
        "RETURN, FAILED, TIMEOUT, NOTHING, FAIL"
    })
    void readOfAnAbsentKeyThatRequiresTwoRepliesAndExpectsThree(
            ReadPurpose purpose,
            ReplicaState second,
            ReplicaState third,
            WaitScope waitScope,
            Verdict verdict) {
        List<NodeId> nodes = LIST.primaries();
        QuorumSpec quorum =
                new QuorumSpec(3, ReplicaCount.Symbolic.QUORUM, Quorum.Kind.SLOPPY)
                        .with(ExtraQuorum.overlapping(3, ReplicaCount.Symbolic.ONE));
        Round round =
                Round.of(List.of(LIST), quorum)
                        .withState(Target.primary(nodes.get(0)), ReplicaState.OK)
                        .withState(Target.primary(nodes.get(1)), second)
                        .withState(Target.primary(nodes.get(2)), third);
        ReadPolicy policy =
                new ReadPolicy(purpose, null, nodes, node -> !node.equals(nodes.get(2)), _ -> true);

        assertThat(policy.decide(round, new ReadReplies(), 0, waitScope)).isEqualTo(verdict);
    }
}
