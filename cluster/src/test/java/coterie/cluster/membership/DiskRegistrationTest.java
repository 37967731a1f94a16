package coterie.cluster.membership;

import static coterie.cluster.membership.RingTestCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.RegisteredDisk;
import coterie.ring.Epoch;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DiskRegistrationTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId N4 = new NodeId("n4");

    private static RingTestCluster bootstrappedCluster(int initialMembers) {
        RingTestCluster cluster = new RingTestCluster(1, initialMembers);
        cluster.advanceNanos(25 * SECOND);
        return cluster;
    }

    private static ClusterMetadata state(RingTestCluster cluster, NodeId node) {
        ClusterMetadata state = cluster.node(node).metadataLog.state();
        assertThat(state).isNotNull();
        return state;
    }

    private static boolean isRegistered(RingTestCluster cluster, NodeId node) {
        return cluster.node(node).registration.isRegistered();
    }

    @Test
    void nodeWithoutDiskIdProposesNoRegistration() {
        RingTestCluster cluster = bootstrappedCluster(3);
        cluster.propose(N1, new Command.SetDisk(N2, 5));
        cluster.advanceNanos(30 * SECOND);

        assertThat(state(cluster, N1).strong().disks())
                .containsExactly(Map.entry(N2, new RegisteredDisk(5, null)));
        assertThat(isRegistered(cluster, N2)).isFalse();
    }

    @Test
    void replacedDiskStartsNewEpochButFirstDiskDoesNot() {
        RingTestCluster cluster = bootstrappedCluster(3);
        cluster.replaceDisk(N2, 5);
        assertThat(isRegistered(cluster, N2)).isFalse();
        cluster.advanceNanos(SECOND);
        assertThat(isRegistered(cluster, N2)).isTrue();
        assertThat(state(cluster, N1).membership().epoch()).isEqualTo(Epoch.FIRST);

        cluster.replaceDisk(N2, 6);
        assertThat(isRegistered(cluster, N2)).isFalse();
        cluster.advanceNanos(SECOND);
        assertThat(isRegistered(cluster, N2)).isTrue();
        assertThat(state(cluster, N1).strong().disks())
                .containsEntry(N2, new RegisteredDisk(6, new Epoch(2)));
        assertThat(state(cluster, N1).membership().epoch()).isEqualTo(new Epoch(2));

        cluster.crash(N2);
        cluster.start(N2);
        assertThat(isRegistered(cluster, N2)).as("immediately after a restart").isTrue();
        cluster.advanceNanos(30 * SECOND);
        assertThat(state(cluster, N2).membership().epoch()).isEqualTo(new Epoch(2));
    }

    @Test
    void registrationIsRetriedUntilVotersAreAvailable() {
        RingTestCluster cluster = bootstrappedCluster(4);
        List<NodeId> voters = List.of(N1, N2, N3);
        voters.forEach(cluster::crash);
        cluster.replaceDisk(N4, 5);
        cluster.advanceNanos(60 * SECOND);
        assertThat(isRegistered(cluster, N4)).isFalse();

        voters.forEach(cluster::start);
        cluster.advanceNanos(40 * SECOND);
        assertThat(isRegistered(cluster, N4)).isTrue();
    }

    @Test
    void requestForAnEpochIsRetriedUntilVotersAreAvailable() {
        RingTestCluster cluster = bootstrappedCluster(4);
        List<NodeId> voters = List.of(N1, N2, N3);
        List<Epoch> epochs = new ArrayList<>();
        voters.forEach(cluster::crash);
        cluster.node(N4).registration.beginEpoch(epochs::add);
        cluster.advanceNanos(60 * SECOND);
        assertThat(epochs).isEmpty();

        voters.forEach(cluster::start);
        cluster.advanceNanos(40 * SECOND);

        assertThat(epochs)
                .containsExactly(state(cluster, N1).membership().epoch())
                .doesNotContain(Epoch.FIRST);
    }

    @Test
    void diskIsRegisteredAgainAfterDelayedCommandRestoresOldId() {
        RingTestCluster cluster = bootstrappedCluster(3);
        cluster.replaceDisk(N2, 6);
        cluster.advanceNanos(10 * SECOND);
        cluster.propose(N1, new Command.SetDisk(N2, 5));
        cluster.advanceNanos(5 * SECOND);

        assertThat(isRegistered(cluster, N2)).isTrue();
        assertThat(state(cluster, N1).strong().disks())
                .containsEntry(N2, new RegisteredDisk(6, new Epoch(3)));
    }

    @Test
    void ringChangeCompletesWhenDiskIsReplacedAtEachStep() {
        RingTestCluster cluster = bootstrappedCluster(4);
        cluster.replaceDisk(N2, 5);
        cluster.areFetchesStalled = true;
        cluster.areHandoversStalled = true;
        cluster.propose(N1, new RingChange.Leave(N4, false));
        cluster.advanceNanos(20 * SECOND);
        replaceDiskAt(cluster, Step.BEGIN, 6);

        cluster.areFetchesStalled = false;
        cluster.advanceNanos(40 * SECOND);
        replaceDiskAt(cluster, Step.SWITCH, 7);

        cluster.areHandoversStalled = false;
        cluster.advanceNanos(60 * SECOND);
        Membership finalMembership = state(cluster, N1).membership();
        assertThat(finalMembership.pendingChange()).isNull();
        assertThat(finalMembership.formerMembers()).containsExactly(N4);
        assertThat(finalMembership.epoch()).isEqualTo(new Epoch(6));
        assertThat(cluster.hasConvergedOn(finalMembership)).isTrue();
    }

    private static void replaceDiskAt(RingTestCluster cluster, Step step, long id) {
        Membership before = state(cluster, N1).membership();
        cluster.replaceDisk(N2, id);
        cluster.advanceNanos(SECOND);
        Membership after = state(cluster, N1).membership();
        assertThat(after.epoch()).isEqualTo(before.epoch().next());
        assertThat(after.pendingChange()).isEqualTo(before.pendingChange());
        assertThat(after.pendingChange()).extracting(PendingRingChange::step).isEqualTo(step);
    }

    @Test
    void replicaCountIsCommittedImmediatelyButDisksOnlyOnFirstRequest() {
        RingTestCluster cluster = bootstrappedCluster(3);
        List.of(N1, N2, N3).forEach(node -> cluster.node(node).registration.onDiskId(5));
        cluster.advanceNanos(30 * SECOND);
        assertThat(state(cluster, N1).strong().replicaCount()).isEqualTo(3);
        assertThat(state(cluster, N1).strong().isInUse()).isFalse();

        cluster.node(N2).registration.requestStrongKeys();
        cluster.advanceNanos(SECOND);

        assertThat(state(cluster, N1).strong().disks()).containsOnlyKeys(N1, N2, N3);
    }
}
