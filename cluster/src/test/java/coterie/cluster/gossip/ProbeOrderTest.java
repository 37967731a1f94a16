package coterie.cluster.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.Rumour;
import coterie.cluster.message.Rumour.State;
import coterie.ring.NodeId;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ProbeOrderTest {

    private static List<MemberLiveness> newMembers(int count) {
        List<MemberLiveness> members = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            members.add(new MemberLiveness(new NodeId("n" + i)));
        }
        return members;
    }

    @Test
    void gapBetweenProbesOfAMemberIsLessThanTwoRounds() {
        List<MemberLiveness> members = newMembers(20);
        ProbeOrder order = new ProbeOrder(members, new SplittableRandom(1));
        TreeMap<NodeId, Integer> lastProbe = new TreeMap<>();
        members.forEach(member -> lastProbe.put(member.member(), 0));
        boolean shuffled = false;
        for (int probe = 1; probe <= 2_000; probe++) {
            MemberLiveness next = order.next();
            assertThat(next).isNotNull();
            if (next != null) {
                int gap = probe - lastProbe.put(next.member(), probe);
                assertThat(gap).isLessThanOrEqualTo(2 * members.size() - 1);
                shuffled |= gap != members.size() && probe > members.size();
            }
        }
        assertThat(shuffled).isTrue();
    }

    @Test
    void addedMembersAreProbedInTheCurrentRoundAndRemovedMembersAreNot() {
        Property.forAll(
                200,
                random -> random,
                random -> {
                    List<MemberLiveness> members = newMembers(random.nextInt(1, 12));
                    ProbeOrder order = new ProbeOrder(members, random.split());
                    for (int probe = random.nextInt(30); probe > 0; probe--) {
                        order.next();
                    }
                    List<MemberLiveness> updatedMembers = new ArrayList<>();
                    members.stream().filter(_ -> random.nextBoolean()).forEach(updatedMembers::add);
                    List<MemberLiveness> added = newMembers(random.nextInt(5));
                    updatedMembers.addAll(added);
                    order.setMembers(updatedMembers);
                    Set<MemberLiveness> probed = Collections.newSetFromMap(new IdentityHashMap<>());
                    for (int probe = 0; probe < updatedMembers.size(); probe++) {
                        MemberLiveness target = order.next();
                        assertThat(target).isIn(updatedMembers);
                        probed.add(Objects.requireNonNull(target));
                    }
                    assertThat(probed).containsAll(added);
                });
    }

    @Test
    void deadMembersAreSkipped() {
        List<MemberLiveness> members = newMembers(2);
        MemberLiveness deadMember = members.getFirst();
        deadMember.update(
                new Rumour(deadMember.member(), State.DEAD, 0, deadMember.member()), null);
        ProbeOrder order = new ProbeOrder(members, new SplittableRandom(1));
        assertThat(order.next()).isSameAs(members.getLast());
        assertThat(order.next()).isSameAs(members.getLast());
        assertThat(order.randomHealthyMembers(3, null)).containsExactly(members.getLast());
        assertThat(order.randomHealthyMembers(3, members.getLast())).isEmpty();
        assertThat(new ProbeOrder(List.of(), new SplittableRandom(1)).next()).isNull();
    }
}
