package coterie.cluster.gossip;

import static coterie.cluster.gossip.GossipFixture.N2;
import static coterie.cluster.gossip.GossipFixture.N3;
import static coterie.cluster.gossip.GossipFixture.SECOND;
import static coterie.cluster.gossip.GossipFixture.dead;
import static coterie.cluster.gossip.GossipFixture.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Rumour;
import coterie.cluster.message.Rumour.State;
import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.junit.jupiter.api.Test;

class LivenessTableTest {

    private static final Gen<Rumour> RUMOURS =
            random -> {
                NodeId member = new NodeId("n" + random.nextInt(2, 6));
                State state = Gen.oneOf(List.of(State.values())).generate(random);
                NodeId reporter =
                        state == State.ALIVE ? member : new NodeId("n" + random.nextInt(2, 6));
                return new Rumour(member, state, random.nextLong(4), reporter);
            };

    private static State state(LivenessTable table, NodeId member) {
        MemberLiveness liveness = table.get(member);
        return liveness == null ? State.ALIVE : liveness.rumour().state();
    }

    @Test
    void digestIsIndependentOfRumourOrderAndDuplicates() {
        Property.forAll(
                2_000,
                random -> random,
                random -> {
                    List<Rumour> rumours = Gen.lists(RUMOURS, 0, 20).generate(random);
                    LivenessTable inOrder = new GossipFixture().livenessTable(5);
                    LivenessTable reordered = new GossipFixture().livenessTable(5);
                    rumours.forEach(inOrder::apply);
                    shuffledWithDuplicates(rumours, random).forEach(reordered::apply);
                    assertThat(reordered.digest()).isEqualTo(inOrder.digest());
                });
    }

    private static List<Rumour> shuffledWithDuplicates(
            List<Rumour> rumours, SplittableGenerator random) {
        List<Rumour> shuffled = new ArrayList<>();
        for (Rumour rumour : rumours) {
            for (int i = random.nextInt(1, 3); i > 0; i--) {
                shuffled.add(random.nextInt(shuffled.size() + 1), rumour);
            }
        }
        return shuffled;
    }

    @Test
    void suspicionOfRemovedMemberExpiresWithoutNotification() {
        GossipFixture fixture = new GossipFixture();
        LivenessTable table = fixture.livenessTable(5);
        table.apply(suspect(N2, 0, N3));
        table.apply(dead(N3, 0, N2));
        table.setMembers(List.of(new NodeId("n1"), new NodeId("n4"), new NodeId("n6")));
        table.apply(dead(N2, 1, N3));
        table.apply(suspect(new NodeId("n6"), 0, N3));
        fixture.notifications.clear();
        fixture.advanceTime(3 * SECOND);
        assertThat(fixture.notifications).isEmpty();
        assertThat(table.get(N2)).isNull();
        assertThat(table.deadMembers()).isEmpty();
        assertThat(table.nonInitialStates()).containsExactly(suspect(new NodeId("n6"), 0, N3));
        fixture.advanceTime(60 * SECOND);
        assertThat(fixture.notifications).containsExactly("n6 lost");
    }

    @Test
    void higherIncarnationWinsAndWorseStateBreaksTies() {
        LivenessTable table = new GossipFixture().livenessTable(5);
        table.apply(suspect(N2, 0, N3));
        assertThat(state(table, N2)).isEqualTo(State.SUSPECT);
        table.apply(Rumour.alive(N2, 0));
        assertThat(state(table, N2)).isEqualTo(State.SUSPECT);
        table.apply(Rumour.alive(N2, 1));
        assertThat(state(table, N2)).isEqualTo(State.ALIVE);
        table.apply(dead(N2, 0, N3));
        assertThat(state(table, N2)).isEqualTo(State.ALIVE);
        table.apply(dead(N2, 1, N3));
        assertThat(state(table, N2)).isEqualTo(State.DEAD);
        table.apply(suspect(N2, 1, N3));
        assertThat(state(table, N2)).isEqualTo(State.DEAD);
        table.apply(Rumour.alive(N2, 2));
        assertThat(state(table, N2)).isEqualTo(State.ALIVE);
    }

    @Test
    void unrefutedSuspectIsDeclaredDeadSoonerWithConfirmations() {
        GossipFixture unconfirmed = new GossipFixture();
        GossipFixture confirmed = new GossipFixture();
        LivenessTable unconfirmedTable = unconfirmed.livenessTable(10);
        LivenessTable confirmedTable = confirmed.livenessTable(10);
        unconfirmedTable.apply(suspect(N2, 0, N3));
        confirmedTable.apply(suspect(N2, 0, N3));
        confirmedTable.apply(suspect(N2, 0, new NodeId("n4")));
        confirmedTable.apply(suspect(N2, 0, new NodeId("n4")));
        confirmedTable.apply(suspect(N2, 0, new NodeId("n5")));

        confirmed.advanceTime(4 * SECOND - 1);
        assertThat(state(confirmedTable, N2)).isEqualTo(State.SUSPECT);
        confirmed.advanceTime(1);
        assertThat(state(confirmedTable, N2)).isEqualTo(State.DEAD);
        assertThat(confirmed.notifications).containsExactly("n2 lost");
        assertThat(confirmed.events.stream().filter(Event.SUSPICION_CONFIRMED::equals)).hasSize(2);

        unconfirmed.advanceTime(16 * SECOND - 1);
        assertThat(state(unconfirmedTable, N2)).isEqualTo(State.SUSPECT);
        unconfirmed.advanceTime(1);
        assertThat(state(unconfirmedTable, N2)).isEqualTo(State.DEAD);
    }

    @Test
    void refutedSuspicionDoesNotTimeOut() {
        GossipFixture fixture = new GossipFixture();
        LivenessTable table = fixture.livenessTable(3);
        table.apply(suspect(N2, 0, N3));
        fixture.advanceTime(SECOND);
        table.apply(Rumour.alive(N2, 1));
        fixture.advanceTime(60 * SECOND);

        assertThat(state(table, N2)).isEqualTo(State.ALIVE);
        assertThat(fixture.notifications).isEmpty();
    }
}
