package coterie.cluster.membership;

import static coterie.cluster.membership.RingTestCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.migration.OldMetadata;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how the metadata log leaves a cluster version at which no node serves. */
class MigrationStartTest {
    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId N5 = new NodeId("n5");
    private static final Command SET_BUCKET =
            new Command.SetBucket("b", BucketProperties.SLOPPY_DEFAULT);

    /** The first three of the five members are the voters. */
    private static RingTestCluster startAt(ClusterVersion version) {
        return new RingTestCluster(1, 5, initial -> OldMetadata.at(version, initial));
    }

    private static RingTestCluster heldCluster() {
        RingTestCluster cluster = startAt(ClusterVersion.V0_8);
        cluster.mayUpgrade = false;
        cluster.mayMigrate = false;
        cluster.advanceNanos(30 * SECOND);
        return cluster;
    }

    private static ClusterMetadata state(RingTestCluster cluster, NodeId node) {
        return Objects.requireNonNull(cluster.node(node).metadataLog.state());
    }

    private static void assertAllAt(RingTestCluster cluster, ClusterVersion version) {
        assertThat(cluster.runningNodes.keySet())
                .map(node -> state(cluster, node).version())
                .containsOnly(version);
    }

    @ParameterizedTest
    @EnumSource(to = "V0_8")
    void completeClusterGoesToTheLatestVersionAndServes(ClusterVersion version) {
        RingTestCluster cluster = startAt(version);

        cluster.advanceNanos(30 * SECOND);

        assertAllAt(cluster, ClusterVersion.LATEST);
        assertThat(cluster.runningNodes.values())
                .allMatch(node -> node.controller.hasLease(node.environment.nanos()));
    }

    @Test
    void nothingIsCommittedWhileTheMigrationIsHeld() {
        RingTestCluster cluster = heldCluster();
        ClusterMetadata before = state(cluster, N1);
        cluster.replaceDisk(N3, 7);

        List<ProposalResult> results = cluster.propose(N1, SET_BUCKET);
        cluster.advanceNanos(19 * SECOND);
        assertThat(results).isEmpty();
        cluster.advanceNanos(2 * SECOND);

        assertThat(results)
                .containsExactly(new ProposalResult.NotCommitted("the cluster does not serve yet"));
        assertThat(state(cluster, N1)).isEqualTo(before);
        assertAllAt(cluster, ClusterVersion.V0_8);

        cluster.mayMigrate = true;
        cluster.advanceNanos(30 * SECOND);
        assertThat(state(cluster, N1).buckets()).isEmpty();
    }

    @Test
    void delayedProposalIsCommittedAfterTheRaise() {
        RingTestCluster cluster = heldCluster();
        List<ProposalResult> results = cluster.propose(N3, SET_BUCKET);
        cluster.advanceNanos(5 * SECOND);

        cluster.mayMigrate = true;
        cluster.advanceNanos(5 * SECOND);

        assertThat(results)
                .singleElement()
                .isInstanceOfSatisfying(
                        ProposalResult.Committed.class,
                        committed -> {
                            assertThat(committed.state().needsMigration()).isFalse();
                            assertThat(committed.state().buckets()).containsOnlyKeys("b");
                        });
    }

    @Test
    void deadMemberDoesNotDelayTheRaise() {
        RingTestCluster cluster = heldCluster();
        cluster.crash(Objects.requireNonNull(cluster.node(N1).metadataLog.view().leader()));
        cluster.mayMigrate = true;

        cluster.advanceNanos(30 * SECOND);

        assertAllAt(cluster, ClusterVersion.PREVIOUS);
    }

    @Test
    void ringChangeDoesNotDelayTheRaiseAndEndsAfterIt() {
        Command leave = new Command.Begin(new RingChange.Leave(N5, false), null);
        RingTestCluster cluster =
                new RingTestCluster(
                        2,
                        5,
                        initial ->
                                OldMetadata.at(ClusterVersion.V0_5, initial.apply(leave).state()));
        cluster.areFetchesStalled = true;

        cluster.advanceNanos(30 * SECOND);
        assertAllAt(cluster, ClusterVersion.PREVIOUS);

        cluster.areFetchesStalled = false;
        cluster.advanceNanos(60 * SECOND);
        assertThat(state(cluster, N1).membership().formerMembers()).containsExactly(N5);
        assertThat(state(cluster, N1).version()).isEqualTo(ClusterVersion.LATEST);
    }

    /** It gets no heartbeats and sends no reports, and must not wait for the log's own poll. */
    @Test
    void nonVoterThatMissedTheRaiseLearnsOfItAtItsNextTick() {
        RingTestCluster cluster = heldCluster();
        assertThat(cluster.node(N1).metadataLog.view().voters()).doesNotContain(N5);
        cluster.isolatedNodes.add(N5);
        cluster.mayMigrate = true;
        cluster.advanceNanos(2 * SECOND);
        assertThat(state(cluster, N1).needsMigration()).isFalse();
        assertThat(state(cluster, N5).needsMigration()).isTrue();

        cluster.isolatedNodes.clear();
        cluster.advanceNanos(SECOND);

        assertAllAt(cluster, ClusterVersion.PREVIOUS);
    }

    @Test
    void followerProposesTheRaiseIfTheLeaderRunsTheLastRelease() {
        RingTestCluster cluster = heldCluster();
        NodeId leader = Objects.requireNonNull(cluster.node(N1).metadataLog.view().leader());
        cluster.onLastRelease.add(leader);

        cluster.mayMigrate = true;
        cluster.advanceNanos(5 * SECOND);

        assertAllAt(cluster, ClusterVersion.PREVIOUS);
        assertThat(cluster.node(N1).metadataLog.view().leader()).isEqualTo(leader);
    }
}
