package coterie.cluster.membership;

import static coterie.cluster.membership.RingTestCluster.MILLIS;
import static coterie.cluster.membership.RingTestCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.membership.log.Candidacy;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.status.Health;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.ring.property.Property;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Leadership and leases among three voters and a fourth member, while one of them is sick. */
class SickMemberTest {

    private static final NodeId NON_VOTER = new NodeId("n4");

    private RingTestCluster cluster;

    /** Passes the leader of each of several stable clusters to the test. */
    private void forClusters(int count, Consumer<NodeId> test) {
        Property.forAll(
                count,
                random -> random.nextLong(),
                seed -> {
                    cluster = new RingTestCluster(seed, 4);
                    cluster.advanceNanos(20 * SECOND + cluster.random().nextLong(4 * SECOND));
                    test.accept(leaderSeenBy(NON_VOTER));
                });
    }

    private NodeId leaderSeenBy(NodeId node) {
        return Objects.requireNonNull(cluster.node(node).metadataLog.view().leader());
    }

    private List<NodeId> allExcept(NodeId... nodes) {
        return cluster.runningNodes.keySet().stream()
                .filter(node -> !List.of(nodes).contains(node))
                .toList();
    }

    private NodeId anyNode() {
        return allExcept().get(cluster.random().nextInt(allExcept().size()));
    }

    private void assertLeasesLast(long nanos, List<NodeId> nodes) {
        for (long elapsed = 0; elapsed < nanos; elapsed += 50 * MILLIS) {
            cluster.advanceNanos(50 * MILLIS);
            assertThat(nodes).allMatch(node -> cluster.node(node).mayServeStrict(), "has a lease");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"STOPPING", "DISK_SLOW", "DISK_HUNG", "DISK_FAILED"})
    void aHealthyVoterTakesOverAndEveryoneKeepsItsLease(Health health) {
        forClusters(
                5,
                sick -> {
                    cluster.setHealth(sick, health);
                    assertLeasesLast(Candidacy.TURN_NANOS / 2, allExcept());
                    NodeId successor = leaderSeenBy(sick);
                    assertThat(successor).isNotEqualTo(sick);

                    assertLeasesLast(15 * SECOND, allExcept());
                    cluster.setHealth(sick, Health.HEALTHY);
                    assertLeasesLast(10 * SECOND, allExcept());

                    assertThat(allExcept()).map(this::leaderSeenBy).containsOnly(successor);
                });
    }

    @Test
    void aHungLeaderStaysIfNoOtherCouldBeElected() {
        forClusters(
                5,
                sick -> {
                    cluster.crash(allExcept(sick).getFirst());
                    cluster.setHealth(sick, Health.DISK_HUNG);

                    assertLeasesLast(60 * SECOND, allExcept());

                    assertThat(leaderSeenBy(NON_VOTER)).isEqualTo(sick);
                });
    }

    @Test
    void aSickVoterLeavesAnElectionToTheHealthyOne() {
        forClusters(
                10,
                leader -> {
                    NodeId sick = allExcept(leader).getFirst();
                    cluster.setHealth(sick, Health.STOPPING);
                    cluster.crash(leader);

                    for (int i = 0; i < 1_000; i++) {
                        cluster.advanceNanos(10 * MILLIS);
                        assertThat(cluster.node(sick).metadataLog.view().leader())
                                .isNotEqualTo(sick);
                    }
                });
    }

    @Test
    void aLeaderIsElectedIfEveryDiskIsSlow() {
        forClusters(
                5,
                leader -> {
                    allExcept().forEach(node -> cluster.setHealth(node, Health.DISK_SLOW));
                    cluster.crash(leader);
                    cluster.advanceNanos(15 * SECOND);

                    assertLeasesLast(10 * SECOND, allExcept());
                });
    }

    @Test
    void aHungVoterIsReplacedAndKeepsItsLeaseBeyondTheLimitOfItsQueue() {
        forClusters(
                1,
                sick -> {
                    cluster.setHealth(sick, Health.DISK_HUNG);

                    assertLeasesLast(4 * MetadataLog.MAX_AWAITING_DISK * SECOND, allExcept());

                    assertThat(cluster.node(sick).metadataLog.view().voters())
                            .isEqualTo(allExcept(sick));
                    assertThat(cluster.node(sick).metadataLog.hasUnstorableMetadata()).isFalse();
                });
    }

    @Test
    void aMemberThatCannotStoreANewRingSaysSoAndRecovers() {
        forClusters(
                5,
                _ -> {
                    NodeId sick = anyNode();
                    cluster.setHealth(sick, Health.DISK_HUNG);
                    cluster.propose(
                            allExcept(sick).getFirst(),
                            new RingChange.Join(Member.of(new NodeId("n5"))));

                    assertLeasesLast(3 * SECOND, allExcept());
                    assertThat(cluster.node(sick).metadataLog.hasUnstorableMetadata()).isTrue();
                    assertLeasesLast(15 * SECOND, allExcept(sick));
                    assertThat(cluster.node(sick).mayServeStrict()).isFalse();
                    assertThat(cluster.propose(sick, new RingChange.Leave(sick, false)))
                            .containsExactly(
                                    new ProposalResult.NotCommitted(
                                            "this node's disk is not responding"));

                    cluster.setHealth(sick, Health.HEALTHY);
                    cluster.advanceNanos(SECOND);
                    assertThat(cluster.node(sick).metadataLog.hasUnstorableMetadata()).isFalse();
                    assertLeasesLast(SECOND, allExcept());
                });
    }

    @Test
    @Tag("ci")
    void aFrozenMemberCostsNoOtherLeaseAndResumesWithoutAnElection() {
        forClusters(
                40,
                _ -> {
                    NodeId frozen = anyNode();
                    NodeId other = allExcept(frozen).getFirst();
                    long nanos = cluster.random().nextInt(6, 25) * SECOND;
                    cluster.node(frozen).environment.pause(nanos);
                    cluster.isolatedNodes.add(frozen);
                    assertLeasesLast(nanos, allExcept(frozen));
                    NodeId leader = leaderSeenBy(other);

                    cluster.advanceNanos(50 * MILLIS);
                    cluster.reconnect(frozen);
                    cluster.advanceNanos(Candidacy.LISTEN_NANOS);

                    assertLeasesLast(5 * SECOND, allExcept());
                    assertThat(leaderSeenBy(other)).isEqualTo(leader);
                });
    }

    @Test
    @Tag("ci")
    void aStutteringMemberCostsNoOtherLease() {
        forClusters(
                40,
                _ -> {
                    NodeId sick = anyNode();
                    for (int i = 0; i < 10; i++) {
                        long nanos = cluster.random().nextLong(4 * SECOND);
                        cluster.node(sick).environment.pause(nanos);
                        assertLeasesLast(
                                nanos + cluster.random().nextLong(SECOND), allExcept(sick));
                    }
                });
    }

    @Test
    @Tag("ci")
    void aRestartCostsNoOtherLeaseAndTheMemberRegainsItsOwn() {
        forClusters(
                40,
                _ -> {
                    NodeId node = anyNode();
                    long downNanos = cluster.random().nextLong(10 * SECOND);
                    boolean awaitsElection =
                            node.equals(leaderSeenBy(node)) && downNanos < 5 * SECOND;
                    cluster.crash(node);
                    assertLeasesLast(downNanos, allExcept());

                    cluster.start(node);
                    cluster.reconnect(node);
                    assertLeasesLast(awaitsElection ? 5 * SECOND : 500 * MILLIS, allExcept(node));

                    assertLeasesLast(10 * SECOND, allExcept());
                });
    }

    /** The cluster checks the invariants of ring changes at every message. */
    @Test
    @Tag("ci")
    void aRingChangeIsSafeWhileHealthChangesAtRandom() {
        forClusters(
                40,
                leader -> {
                    List<Health> states = List.of(Health.values());
                    SplittableRandom random = cluster.random();
                    NodeId leaving = allExcept(leader).get(random.nextInt(3));
                    cluster.propose(leader, new RingChange.Leave(leaving, false));
                    cluster.advanceNanos(200 * MILLIS);
                    for (int i = 0; i < 12; i++) {
                        NodeId node = anyNode();
                        cluster.setHealth(node, states.get(random.nextInt(states.size())));
                        cluster.advanceNanos(random.nextLong(12 * SECOND));
                        if (random.nextInt(3) == 0) {
                            cluster.start(node);
                        }
                        cluster.setHealth(random.nextBoolean() ? node : anyNode(), Health.HEALTHY);
                    }
                    allExcept().forEach(node -> cluster.setHealth(node, Health.HEALTHY));
                    cluster.advanceNanos(60 * SECOND);

                    assertThat(cluster.membershipHistory.getLast().states())
                            .doesNotContainKey(leaving);
                    assertThat(cluster.hasConvergedOn(cluster.membershipHistory.getLast()))
                            .isTrue();
                    assertLeasesLast(SECOND, allExcept(leaving));
                });
    }
}
