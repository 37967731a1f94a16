package coterie.server.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestMetadata;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MetadataLinesTest {

    private static final NodeId N2 = new NodeId("n2");

    private final Membership initial =
            Membership.initial(
                    Ring.initial(List.of(Member.of(new NodeId("n1")), Member.of(N2)), 8));
    private final Membership begun = accepted(initial.propose(new RingChange.Leave(N2, true), 1));
    private final Membership switched = begun.advance();

    @Test
    void eachStepOfARingChangeHasALine() {
        assertThat(lines(initial, initial)).isEmpty();
        assertThat(lines(initial, begun))
                .containsExactly("ring epoch 2: the departure of n2 has begun");
        assertThat(lines(begun, switched))
                .containsExactly(
                        "ring epoch 3: the departure of n2 has switched reads to the new ring");
        assertThat(lines(switched, switched.advance()))
                .containsExactly(
                        "ring epoch 4: the departure of n2 is complete; the members are [n1]");
    }

    @Test
    void damageAndItsAcceptanceExplainTheirEpochs() {
        ClusterMetadata whole = TestMetadata.of(initial);
        Set<PartitionId> all = Set.copyOf(initial.ring().partitioner().all());
        ClusterMetadata damaged =
                whole.apply(new Command.Damaged(N2, all, Command.Damaged.SingleCopies.SOME))
                        .state();
        ClusterMetadata accepted =
                damaged.apply(new Command.AcceptLostRanges(damaged.membership().epoch(), null))
                        .state();

        assertThat(MetadataLines.between(whole, damaged))
                .endsWith("n2 has reported damage; partitions to repair: 8");
        assertThat(MetadataLines.between(damaged, accepted))
                .hasSize(2)
                .endsWith("the lost ranges were accepted");
    }

    @Test
    void aCancelledChangeIsNotCalledComplete() {
        Membership rollingBack = accepted(switched.cancel());

        assertThat(lines(begun, accepted(begun.cancel())).getFirst()).contains("is cancelled");
        assertThat(lines(switched, rollingBack).getFirst()).contains("is being rolled back");
        assertThat(lines(rollingBack, rollingBack.advance()).getFirst()).contains("is cancelled");
        assertThat(lines(switched, rollingBack.advance()))
                .containsExactly("ring epoch 5: caught up from epoch 3; the members are [n1, n2]");
    }

    @Test
    void aChangeWithoutVisibleStepsNamesItsMember() {
        Member standby = new Member(new NodeId("n3"), "a", 0, Member.HOME_REGION);

        assertThat(
                        lines(initial, accepted(initial.propose(new RingChange.Join(standby), 1)))
                                .getFirst())
                .contains("n3 now has weight 0, zone a");
        assertThat(lines(initial, switched.advance()).getFirst())
                .contains("n2 is no longer a member");
    }

    @Test
    void anUpgradeNamesItsVersion() {
        ClusterMetadata old = metadata(initial);

        assertThat(MetadataLines.between(old, old.upgradedTo(ClusterVersion.LATEST)))
                .containsExactly("the upgrade to cluster version 0.11 is final");
    }

    private static Membership accepted(RingChangeResult result) {
        if (result instanceof RingChangeResult.Accepted(Membership membership)) {
            return membership;
        }
        throw new AssertionError(result);
    }

    private static List<String> lines(Membership from, Membership to) {
        return MetadataLines.between(metadata(from), metadata(to));
    }

    private static ClusterMetadata metadata(Membership membership) {
        return ClusterMetadata.initial(membership.ring()).with(membership);
    }
}
