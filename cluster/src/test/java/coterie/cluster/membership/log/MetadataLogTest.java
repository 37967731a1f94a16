package coterie.cluster.membership.log;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.consensus.Bytes;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.MemberMessage;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MetadataLogTest {

    private static final long SECOND = 1_000 * MetadataLogCluster.MILLIS;
    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId N4 = new NodeId("n4");

    private static BucketProperties properties(int n) {
        return new BucketProperties(
                n,
                ReplicaCount.Symbolic.ONE,
                ReplicaCount.Symbolic.ALL,
                Quorum.Kind.STRICT,
                BucketProperties.Conflict.SIBLINGS);
    }

    private static Command setBucket(String bucket, int n) {
        return new Command.SetBucket(bucket, properties(n), true);
    }

    private static List<ProposalResult> propose(
            MetadataLogCluster cluster, NodeId node, Command command) {
        List<ProposalResult> results = new ArrayList<>();
        cluster.node(node).metadataLog.propose(command, 5 * SECOND, results::add);
        return results;
    }

    private static ClusterMetadata state(MetadataLogCluster cluster, NodeId node) {
        ClusterMetadata state = cluster.node(node).metadataLog.state();
        assertThat(state).isNotNull();
        return state;
    }

    @Test
    void commandProposedByAnyNodeIsAppliedOnAllNodes() {
        MetadataLogCluster cluster = new MetadataLogCluster(1, 4);
        cluster.advanceNanos(10 * SECOND);
        List<ProposalResult> voterResults = propose(cluster, N1, setBucket("a", 2));
        List<ProposalResult> nonVoterResults = propose(cluster, N4, setBucket("b", 5));
        cluster.advanceNanos(10 * SECOND);
        assertThat(voterResults).singleElement().isInstanceOf(ProposalResult.Committed.class);
        assertThat(nonVoterResults).singleElement().isInstanceOf(ProposalResult.Committed.class);
        for (NodeId node : cluster.nodes()) {
            assertThat(state(cluster, node).bucket("a")).isEqualTo(properties(2));
            assertThat(state(cluster, node).bucket("b")).isEqualTo(properties(5));
            MetadataLogView view = cluster.node(node).metadataLog.view();
            assertThat(view.voters()).containsExactly(N1, N2, N3);
            assertThat(view.leader()).isIn(N1, N2, N3);
        }
    }

    private static int timersFired(MetadataLogCluster cluster, NodeId node, long nanos) {
        int before = cluster.node(node).environment.timersFired();
        cluster.advanceNanos(nanos);
        return cluster.node(node).environment.timersFired() - before;
    }

    @Test
    void nodeTicksSlowlyWhenIdleAndQuicklyWhileWaiting() {
        MetadataLogCluster cluster = new MetadataLogCluster(1, 4);
        cluster.advanceNanos(10 * SECOND);
        for (NodeId node : cluster.nodes()) {
            assertThat(timersFired(cluster, node, 10 * SECOND)).as("idle").isEqualTo(40);
        }
        NodeId follower = N1.equals(cluster.node(N1).metadataLog.view().leader()) ? N2 : N1;

        cluster.network.setFaults(1, 0);
        propose(cluster, N4, setBucket("a", 2));
        assertThat(timersFired(cluster, N4, SECOND)).as("with a proposal").isEqualTo(20);
        assertThat(timersFired(cluster, follower, SECOND))
                .as("without a heartbeat")
                .isBetween(15, 20);

        cluster.network.setFaults(0, 0);
        cluster.advanceNanos(20 * SECOND);
        assertThat(timersFired(cluster, N4, 10 * SECOND)).as("idle again").isEqualTo(40);
    }

    @Test
    void leaderTicksQuicklyAfterUnansweredHeartbeat() {
        MetadataLogCluster cluster = new MetadataLogCluster(1, 4);
        cluster.advanceNanos(10 * SECOND);
        NodeId leader = Objects.requireNonNull(cluster.node(N1).metadataLog.view().leader());

        cluster.network.setFaults(1, 0);
        cluster.advanceNanos(SECOND);

        assertThat(timersFired(cluster, leader, SECOND / 4)).isEqualTo(5);
        assertThat(cluster.node(leader).metadataLog.view().leader()).isEqualTo(leader);
    }

    @Test
    void invalidCommandIsReportedAsRejected() {
        MetadataLogCluster cluster = new MetadataLogCluster(2, 4);
        cluster.advanceNanos(10 * SECOND);
        List<ProposalResult> results =
                propose(
                        cluster,
                        N2,
                        new Command.Begin(new RingChange.Leave(new NodeId("nobody"), false), null));
        cluster.advanceNanos(10 * SECOND);
        assertThat(results).singleElement().isInstanceOf(ProposalResult.Rejected.class);
        assertThat(state(cluster, N2).membership().epoch()).isEqualTo(Epoch.FIRST);
    }

    @Test
    void proposalWithoutMajorityFailsWithinTimeout() {
        MetadataLogCluster cluster = new MetadataLogCluster(3, 4);
        cluster.advanceNanos(10 * SECOND);
        cluster.crash(N1);
        cluster.crash(N2);
        cluster.advanceNanos(20 * SECOND);
        List<ProposalResult> results = propose(cluster, N3, setBucket("a", 2));
        cluster.advanceNanos(6 * SECOND);
        assertThat(results)
                .singleElement()
                .isInstanceOfAny(ProposalResult.NotCommitted.class, ProposalResult.Unknown.class);
        assertThat(state(cluster, N3).buckets()).isEmpty();
    }

    @Test
    void committedCommandSurvivesCrashOfAllNodes() {
        MetadataLogCluster cluster = new MetadataLogCluster(4, 4);
        cluster.advanceNanos(10 * SECOND);
        List<ProposalResult> results = propose(cluster, N1, setBucket("a", 2));
        cluster.advanceNanos(2 * SECOND);
        assertThat(results).singleElement().isInstanceOf(ProposalResult.Committed.class);
        cluster.nodes().forEach(cluster::crash);
        cluster.nodes().forEach(cluster::start);
        cluster.advanceNanos(10 * SECOND);
        for (NodeId node : cluster.nodes()) {
            assertThat(state(cluster, node).bucket("a")).isEqualTo(properties(2));
        }
    }

    @Test
    void votesAndResultsWaitUntilStateIsDurable() {
        MetadataLogCluster cluster = new MetadataLogCluster(7, 1);
        cluster.advanceNanos(10 * SECOND);
        cluster.areDisksHung = true;
        List<ProposalResult> results = propose(cluster, N1, setBucket("a", 2));
        cluster.advanceNanos(3 * SECOND);
        assertThat(results).isEmpty();
        assertThat(cluster.sentWhileDisksHung).contains("Accept").doesNotContain("Accepted");
        assertThat(state(cluster, N1).buckets()).isEmpty();
        cluster.areDisksHung = false;
        cluster.advanceNanos(SECOND);
        assertThat(results).singleElement().isInstanceOf(ProposalResult.Committed.class);
        assertThat(state(cluster, N1).bucket("a")).isEqualTo(properties(2));
    }

    @Test
    void hungDiskTimesOutProposalsAndKeepsQueueBounded() {
        MetadataLogCluster cluster = new MetadataLogCluster(7, 1);
        cluster.advanceNanos(10 * SECOND);
        cluster.areDisksHung = true;
        List<ProposalResult> firstResults = propose(cluster, N1, setBucket("a", 2));
        cluster.advanceNanos(SECOND);
        List<ProposalResult> overflowResults = new ArrayList<>();
        int proposalCount = 3 * MetadataLog.MAX_AWAITING_DISK;
        for (int i = 0; i < proposalCount; i++) {
            overflowResults.addAll(propose(cluster, N1, setBucket("b" + i, 2)));
        }
        assertThat(overflowResults)
                .hasSizeGreaterThanOrEqualTo(proposalCount - 2 * MetadataLog.MAX_AWAITING_DISK)
                .allMatch(ProposalResult.NotCommitted.class::isInstance);
        cluster.advanceNanos(6 * SECOND);
        assertThat(firstResults).containsExactly(new ProposalResult.Unknown());
        assertThat(cluster.node(N1).metadataLog.awaitingDiskCount())
                .isEqualTo(MetadataLog.MAX_AWAITING_DISK);
        assertThat(cluster.node(N1).metadataLog.hasStoppedLearning()).isTrue();
        cluster.areDisksHung = false;
        cluster.advanceNanos(20 * SECOND);
        assertThat(firstResults).hasSize(1);
        assertThat(cluster.node(N1).metadataLog.awaitingDiskCount()).isZero();
        assertThat(cluster.node(N1).metadataLog.hasStoppedLearning()).isFalse();
        List<ProposalResult> finalResults = propose(cluster, N1, setBucket("c", 3));
        cluster.advanceNanos(10 * SECOND);
        assertThat(finalResults).singleElement().isInstanceOf(ProposalResult.Committed.class);
    }

    @Test
    void voterThatLostItsDiskCatchesUpAndIsReadmitted() {
        MetadataLogCluster cluster = new MetadataLogCluster(5, 4);
        cluster.advanceNanos(10 * SECOND);
        propose(cluster, N1, setBucket("a", 2));
        cluster.advanceNanos(5 * SECOND);
        cluster.crash(N2);
        cluster.wipe(N2);
        cluster.start(N2);
        cluster.advanceNanos(15 * SECOND);
        assertThat(state(cluster, N2).bucket("a")).isEqualTo(properties(2));
        cluster.crash(N3);
        List<ProposalResult> results = propose(cluster, N4, setBucket("b", 2));
        cluster.advanceNanos(15 * SECOND);
        assertThat(results).singleElement().isInstanceOf(ProposalResult.Committed.class);
        assertThat(state(cluster, N2).bucket("b")).isEqualTo(properties(2));
    }

    /**
     * Under its old incarnation, the voter could break promises that it made after the copy was
     * taken.
     */
    @Test
    void rolledBackVoterIsReadmittedUnderNewIncarnation() {
        MetadataLogCluster cluster = new MetadataLogCluster(7, 4);
        cluster.advanceNanos(10 * SECOND);
        byte[] copy = cluster.copyDisk(N2);
        propose(cluster, N1, setBucket("a", 2));
        cluster.advanceNanos(5 * SECOND);
        cluster.crash(N2);
        cluster.restoreDisk(N2, copy);
        cluster.start(N2);
        long before = cluster.node(N2).metadataLog.incarnationOf(N2);

        cluster.node(N2).metadataLog.onRollbackDetected();
        cluster.advanceNanos(15 * SECOND);

        assertThat(cluster.node(N2).metadataLog.incarnationOf(N2)).isNotEqualTo(before);
        assertThat(state(cluster, N2).bucket("a")).isEqualTo(properties(2));
        cluster.crash(N3);
        List<ProposalResult> results = propose(cluster, N4, setBucket("b", 2));
        cluster.advanceNanos(15 * SECOND);
        assertThat(results).singleElement().isInstanceOf(ProposalResult.Committed.class);
    }

    /**
     * The copy dates from when n1 was the only voter, so it does not name the voters that can
     * readmit n1.
     */
    @Test
    void rolledBackFormerSoleVoterIsReadmittedByLaterVoters() {
        MetadataLogCluster cluster = new MetadataLogCluster(8, 4, 1);
        cluster.advanceNanos(10 * SECOND);
        byte[] copy = cluster.copyDisk(N1);
        MetadataLog firstVoterLog = cluster.node(N1).metadataLog;
        Voters threeVoters = firstVoterLog.voters();
        for (NodeId node : List.of(N2, N3)) {
            threeVoters =
                    threeVoters.with(node, cluster.node(node).metadataLog.incarnationOf(node));
        }
        firstVoterLog.proposeVoters(threeVoters, 5 * SECOND);
        cluster.advanceNanos(5 * SECOND);
        assertThat(cluster.node(N2).metadataLog.voters()).isEqualTo(threeVoters);
        cluster.crash(N1);
        cluster.restoreDisk(N1, copy);
        cluster.start(N1);

        cluster.node(N1).metadataLog.onRollbackDetected();
        cluster.node(N1).metadataLog.onConnected(N2);
        cluster.advanceNanos(15 * SECOND);

        long newIncarnation = cluster.node(N1).metadataLog.incarnationOf(N1);
        assertThat(newIncarnation).isNotEqualTo(threeVoters.incarnationOf(N1));
        assertThat(cluster.node(N2).metadataLog.voters())
                .isEqualTo(threeVoters.with(N1, newIncarnation));
    }

    @Test
    void malformedSnapshotIsReportedAndIgnored() {
        MetadataLogCluster cluster = new MetadataLogCluster(6, 4);
        cluster.advanceNanos(10 * SECOND);
        Snapshot malformed =
                new Snapshot(
                        new Generation(9, 9),
                        new LogSlot(900),
                        Voters.EMPTY,
                        List.of(),
                        Bytes.ofText("nonsense"));
        cluster.node(N1).metadataLog.onMessage(N2, new MemberMessage.Install(malformed));
        cluster.advanceNanos(SECOND);
        assertThat(cluster.decodeErrors).singleElement().asString().contains("a peer's snapshot");
        assertThat(cluster.allAgree()).isTrue();
    }

    /**
     * Every command that was reported as committed must be applied, and no node may revert to an
     * older state.
     */
    @Test
    void nodesConvergeDespiteMessageLossCrashesAndLostDisks() {
        Property.forAll(
                40,
                random -> random.nextLong(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    MetadataLogCluster cluster = new MetadataLogCluster(seed, 4);
                    cluster.advanceNanos(10 * SECOND);
                    cluster.network.setFaults(0.2, 0);
                    List<Runnable> checks = new ArrayList<>();
                    for (int i = 0; i < 30; i++) {
                        crashOrRestartRandomNode(cluster, random);
                        NodeId node = cluster.nodes().get(random.nextInt(4));
                        if (cluster.isUp(node)) {
                            String bucket = "b" + i;
                            List<ProposalResult> results =
                                    propose(cluster, node, setBucket(bucket, 2));
                            checks.add(() -> assertResultMatchesMetadata(cluster, bucket, results));
                        }
                        cluster.advanceNanos(random.nextLong(3 * SECOND));
                    }
                    cluster.network.setFaults(0, 0);
                    cluster.nodes().stream()
                            .filter(node -> !cluster.isUp(node))
                            .toList()
                            .forEach(cluster::start);
                    cluster.advanceNanos(60 * SECOND);
                    assertThat(cluster.allAgree()).isTrue();
                    checks.forEach(Runnable::run);
                });
    }

    /** Only the non-voter n4 loses its disk, so a majority of the voters always keeps its state. */
    private static void crashOrRestartRandomNode(
            MetadataLogCluster cluster, SplittableRandom random) {
        NodeId node = cluster.nodes().get(random.nextInt(4));
        if (!cluster.isUp(node)) {
            cluster.start(node);
        } else if (random.nextInt(3) == 0) {
            cluster.crash(node);
            if (node.equals(N4)) {
                cluster.wipe(node);
            }
        }
    }

    private static void assertResultMatchesMetadata(
            MetadataLogCluster cluster, String bucket, List<ProposalResult> results) {
        boolean isSet = state(cluster, N1).buckets().containsKey(bucket);
        if (!results.isEmpty()) {
            switch (results.getFirst()) {
                case ProposalResult.Committed _ -> assertThat(isSet).as(bucket).isTrue();
                case ProposalResult.NotCommitted _ -> assertThat(isSet).as(bucket).isFalse();
                case ProposalResult.Rejected _, ProposalResult.Unknown _ -> {}
            }
        }
    }

    @Test
    void initialVoterCountIsOdd() {
        assertThat(BootstrapSnapshot.voters(List.of(N1), 5)).containsExactly(N1);
        assertThat(BootstrapSnapshot.voters(List.of(N1, N2), 5)).containsExactly(N1);
        assertThat(BootstrapSnapshot.voters(List.of(N1, N2, N3), 5)).containsExactly(N1, N2, N3);
        assertThat(BootstrapSnapshot.voters(List.of(N1, N2, N3, N4), 5))
                .containsExactly(N1, N2, N3);
        assertThat(BootstrapSnapshot.voters(List.of(N1, N2, N3, N4), 3))
                .containsExactly(N1, N2, N3);
    }

    @Test
    void rolledBackMembersCanVoteOnceTheSoleVoterAdmitsThem() {
        MetadataLogCluster cluster = new MetadataLogCluster(8, 4, 1);
        cluster.advanceNanos(10 * SECOND);

        MetadataLog firstVoterLog = cluster.node(N1).metadataLog;
        Voters threeVoters = firstVoterLog.voters();
        for (NodeId node : List.of(N2, N3)) {
            MetadataLog log = cluster.node(node).metadataLog;
            log.onRollbackDetected();
            threeVoters = threeVoters.with(node, log.incarnationOf(node));
        }
        firstVoterLog.proposeVoters(threeVoters, 5 * SECOND);
        cluster.advanceNanos(5 * SECOND);

        List<ProposalResult> results = propose(cluster, N1, setBucket("a", 2));
        cluster.advanceNanos(15 * SECOND);
        assertThat(results).singleElement().isInstanceOf(ProposalResult.Committed.class);
        assertThat(firstVoterLog.voters()).isEqualTo(threeVoters);
    }
}
