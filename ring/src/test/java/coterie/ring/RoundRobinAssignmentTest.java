package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the round-robin assignment without {@link Respacing}, which could hide its mistakes. */
class RoundRobinAssignmentTest {

    @Test
    void nearbyPartitionsHaveDistinctZonesOrOwnersWheneverQuotasAllow() {
        Gen<List<Member>> memberLists = MembershipHistories.members(12, 7, 4);
        Property.forAll(
                3_000,
                memberLists,
                members -> {
                    for (int partitions = 1; partitions <= 64; partitions *= 2) {
                        Claimants claimants = Claimants.from(members);
                        Quotas quotas =
                                new Quotas(
                                        claimants,
                                        partitions,
                                        new int[claimants.count()],
                                        PartitionAssigner.SPACING);
                        List<NodeId> owners =
                                claimants.ids(
                                        new RoundRobinAssignment(claimants, quotas, partitions)
                                                .owners(PartitionAssigner.SPACING));

                        assertThat(AssignmentChecks.isBalanced(members, owners)).isTrue();
                        switch (quotas.attainableSpacing()) {
                            case ZONES ->
                                    assertThat(
                                                    AssignmentChecks.windowsWithRepeatedZone(
                                                            members, owners))
                                            .isZero();
                            case OWNERS ->
                                    assertThat(AssignmentChecks.windowsWithRepeatedOwner(owners))
                                            .isZero();
                            case NEITHER -> {}
                        }
                    }
                });
    }
}
