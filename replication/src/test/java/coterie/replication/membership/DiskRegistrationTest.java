package coterie.replication.membership;

import static coterie.replication.membership.Rehearsal.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.RegisteredDisk;
import coterie.ring.Epoch;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChange;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DiskRegistrationTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId N4 = new NodeId("n4");

    private static Rehearsal met(int initialMembers) {
        Rehearsal rehearsal = new Rehearsal(1, initialMembers);
        rehearsal.run(25 * SECOND);
        return rehearsal;
    }

    private static ClusterMetadata state(Rehearsal rehearsal, NodeId node) {
        ClusterMetadata state = rehearsal.life(node).metadataLog.state();
        assertThat(state).isNotNull();
        return state;
    }

    private static boolean isRegistered(Rehearsal rehearsal, NodeId node) {
        return rehearsal.life(node).registration.isRegistered();
    }

    @Test
    void aNodeThatIsToldOfNoDiskProposesNone() {
        Rehearsal rehearsal = met(3);
        rehearsal.propose(N1, new Command.SetDisk(N2, 5));
        rehearsal.run(30 * SECOND);

        assertThat(state(rehearsal, N1).strong().disks())
                .containsExactly(Map.entry(N2, new RegisteredDisk(5, null)));
        assertThat(isRegistered(rehearsal, N2)).isFalse();
    }

    @Test
    void aSecondDiskBringsANewEpochAndAFirstOneDoesNot() {
        Rehearsal rehearsal = met(3);
        rehearsal.replaceDisk(N2, 5);
        assertThat(isRegistered(rehearsal, N2)).isFalse();
        rehearsal.run(SECOND);
        assertThat(isRegistered(rehearsal, N2)).isTrue();
        assertThat(state(rehearsal, N1).membership().epoch()).isEqualTo(Epoch.FIRST);

        rehearsal.replaceDisk(N2, 6);
        assertThat(isRegistered(rehearsal, N2)).isFalse();
        rehearsal.run(SECOND);
        assertThat(isRegistered(rehearsal, N2)).isTrue();
        assertThat(state(rehearsal, N1).strong().disks())
                .containsEntry(N2, new RegisteredDisk(6, new Epoch(2)));
        assertThat(state(rehearsal, N1).membership().epoch()).isEqualTo(new Epoch(2));

        rehearsal.crash(N2);
        rehearsal.start(N2);
        assertThat(isRegistered(rehearsal, N2)).as("after a restart, at once").isTrue();
        rehearsal.run(30 * SECOND);
        assertThat(state(rehearsal, N2).membership().epoch()).isEqualTo(new Epoch(2));
    }

    @Test
    void itIsTriedUntilTheVotersAreThere() {
        Rehearsal rehearsal = met(4);
        List<NodeId> voters = List.of(N1, N2, N3);
        voters.forEach(rehearsal::crash);
        rehearsal.replaceDisk(N4, 5);
        rehearsal.run(60 * SECOND);
        assertThat(isRegistered(rehearsal, N4)).isFalse();

        voters.forEach(rehearsal::start);
        rehearsal.run(40 * SECOND);
        assertThat(isRegistered(rehearsal, N4)).isTrue();
    }

    /** A program that passes the first command over would also fail to read the next snapshot. */
    @Test
    void theFirstDiskWaitsUntilAllMembersUnderstandAndTheOthersDoNot() {
        Rehearsal rehearsal = met(3);
        rehearsal.allUnderstand = false;
        rehearsal.replaceDisk(N2, 5);
        rehearsal.run(60 * SECOND);
        assertThat(state(rehearsal, N1).strong().disks()).isEmpty();

        rehearsal.allUnderstand = true;
        assertThat(rehearsal.life(N2).registration.wantStrongKeys()).isTrue();
        rehearsal.run(SECOND);
        assertThat(isRegistered(rehearsal, N2)).isTrue();

        rehearsal.allUnderstand = false;
        rehearsal.replaceDisk(N3, 7);
        rehearsal.run(SECOND);
        assertThat(isRegistered(rehearsal, N3)).isTrue();
    }

    @Test
    void aDiskThatIsPutBackByALateCommandIsReplacedAgain() {
        Rehearsal rehearsal = met(3);
        rehearsal.replaceDisk(N2, 6);
        rehearsal.run(10 * SECOND);
        rehearsal.propose(N1, new Command.SetDisk(N2, 5));
        rehearsal.run(5 * SECOND);

        assertThat(isRegistered(rehearsal, N2)).isTrue();
        assertThat(state(rehearsal, N1).strong().disks())
                .containsEntry(N2, new RegisteredDisk(6, new Epoch(3)));
    }

    @Test
    void aChangeOfTheRingEndsThoughDisksAreReplacedAtEachStep() {
        Rehearsal rehearsal = met(4);
        rehearsal.replaceDisk(N2, 5);
        rehearsal.nobodyFetches = true;
        rehearsal.nobodyHandsOver = true;
        rehearsal.propose(N1, new RingChange.Leave(N4, false));
        rehearsal.run(20 * SECOND);
        replaceDiskAt(rehearsal, Step.BEGIN, 6);

        rehearsal.nobodyFetches = false;
        rehearsal.run(40 * SECOND);
        replaceDiskAt(rehearsal, Step.SWITCH, 7);

        rehearsal.nobodyHandsOver = false;
        rehearsal.run(60 * SECOND);
        Membership ended = state(rehearsal, N1).membership();
        assertThat(ended.undertaking()).isNull();
        assertThat(ended.former()).containsExactly(N4);
        assertThat(ended.epoch()).isEqualTo(new Epoch(6));
        assertThat(rehearsal.allAreAt(ended)).isTrue();
    }

    private static void replaceDiskAt(Rehearsal rehearsal, Step step, long id) {
        Membership before = state(rehearsal, N1).membership();
        rehearsal.replaceDisk(N2, id);
        rehearsal.run(SECOND);
        Membership after = state(rehearsal, N1).membership();
        assertThat(after.epoch()).isEqualTo(before.epoch().next());
        assertThat(after.undertaking()).isEqualTo(before.undertaking());
        assertThat(after.undertaking()).extracting(PendingRingChange::step).isEqualTo(step);
    }

    @Test
    void theCopiesAreAgreedOnAtOnceAndTheDisksWhenAClientAsks() {
        Rehearsal rehearsal = met(3);
        List.of(N1, N2, N3).forEach(node -> rehearsal.life(node).registration.diskIs(5));
        rehearsal.run(30 * SECOND);
        assertThat(state(rehearsal, N1).strong().copies()).isEqualTo(3);
        assertThat(state(rehearsal, N1).strong().areInUse()).isFalse();

        assertThat(rehearsal.life(N2).registration.wantStrongKeys()).isTrue();
        rehearsal.run(SECOND);

        assertThat(state(rehearsal, N1).strong().disks()).containsOnlyKeys(N1, N2, N3);
    }
}
