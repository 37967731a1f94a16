package coterie.replication.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Bytes;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.MemberMessage;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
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

    private static final long SECOND = 1_000 * Quartet.MILLIS;
    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId N4 = new NodeId("n4");

    private static BucketProperties properties(int n) {
        return new BucketProperties(
                n,
                ReplicaCount.Word.ONE,
                ReplicaCount.Word.ALL,
                Quorum.Kind.STRICT,
                BucketProperties.Conflict.SIBLINGS);
    }

    private static Command set(String bucket, int n) {
        return new Command.SetBucket(bucket, properties(n));
    }

    private static List<ProposalResult> propose(Quartet quartet, NodeId node, Command command) {
        List<ProposalResult> decisions = new ArrayList<>();
        quartet.life(node).metadataLog.propose(command, 5 * SECOND, decisions::add);
        return decisions;
    }

    private static ClusterMetadata state(Quartet quartet, NodeId node) {
        ClusterMetadata state = quartet.life(node).metadataLog.state();
        assertThat(state).isNotNull();
        return state;
    }

    @Test
    void whatOneNodeProposesHoldsAtAll() {
        Quartet quartet = new Quartet(1, 4);
        quartet.run(10 * SECOND);
        List<ProposalResult> byVoter = propose(quartet, N1, set("a", 2));
        List<ProposalResult> byOther = propose(quartet, N4, set("b", 5));
        quartet.run(10 * SECOND);
        assertThat(byVoter).singleElement().isInstanceOf(ProposalResult.Agreed.class);
        assertThat(byOther).singleElement().isInstanceOf(ProposalResult.Agreed.class);
        for (NodeId node : quartet.nodes()) {
            assertThat(state(quartet, node).bucket("a")).isEqualTo(properties(2));
            assertThat(state(quartet, node).bucket("b")).isEqualTo(properties(5));
            MetadataLogView view = quartet.life(node).metadataLog.view();
            assertThat(view.voters()).containsExactly(N1, N2, N3);
            assertThat(view.leader()).isIn(N1, N2, N3);
        }
    }

    private static int timersFired(Quartet quartet, NodeId node, long nanos) {
        int before = quartet.life(node).environment.timersFired();
        quartet.run(nanos);
        return quartet.life(node).environment.timersFired() - before;
    }

    @Test
    void aNodeTicksSeldomAtRestAndOftenWhileItWaitsForSomething() {
        Quartet quartet = new Quartet(1, 4);
        quartet.run(10 * SECOND);
        for (NodeId node : quartet.nodes()) {
            assertThat(timersFired(quartet, node, 10 * SECOND)).as("at rest").isEqualTo(40);
        }
        NodeId follower = N1.equals(quartet.life(N1).metadataLog.view().leader()) ? N2 : N1;

        quartet.network.setFaults(1, 0);
        propose(quartet, N4, set("a", 2));
        assertThat(timersFired(quartet, N4, SECOND)).as("with a proposal").isEqualTo(20);
        assertThat(timersFired(quartet, follower, SECOND))
                .as("without a heartbeat")
                .isBetween(15, 20);

        quartet.network.setFaults(0, 0);
        quartet.run(20 * SECOND);
        assertThat(timersFired(quartet, N4, 10 * SECOND)).as("at rest again").isEqualTo(40);
    }

    @Test
    void aLeaderWhoseHeartbeatIsNotAnsweredRestsNoLonger() {
        Quartet quartet = new Quartet(1, 4);
        quartet.run(10 * SECOND);
        NodeId leader = Objects.requireNonNull(quartet.life(N1).metadataLog.view().leader());

        quartet.network.setFaults(1, 0);
        quartet.run(SECOND);

        assertThat(timersFired(quartet, leader, SECOND / 4)).isEqualTo(5);
        assertThat(quartet.life(leader).metadataLog.view().leader()).isEqualTo(leader);
    }

    @Test
    void itsProposerHearsWhyACommandHasChangedNothing() {
        Quartet quartet = new Quartet(2, 4);
        quartet.run(10 * SECOND);
        List<ProposalResult> decisions =
                propose(
                        quartet,
                        N2,
                        new Command.Begin(new RingChange.Leave(new NodeId("nobody"), false), null));
        quartet.run(10 * SECOND);
        assertThat(decisions).singleElement().isInstanceOf(ProposalResult.Rejected.class);
        assertThat(state(quartet, N2).membership().epoch()).isEqualTo(Epoch.FIRST);
    }

    @Test
    void withoutAMajorityNothingIsAgreedAndItsProposerHearsSoInTime() {
        Quartet quartet = new Quartet(3, 4);
        quartet.run(10 * SECOND);
        quartet.crash(N1);
        quartet.crash(N2);
        quartet.run(20 * SECOND);
        List<ProposalResult> decisions = propose(quartet, N3, set("a", 2));
        quartet.run(6 * SECOND);
        assertThat(decisions)
                .singleElement()
                .isInstanceOfAny(ProposalResult.NotAgreed.class, ProposalResult.Unknown.class);
        assertThat(state(quartet, N3).buckets()).isEmpty();
    }

    @Test
    void whatWasAgreedOutlivesTheDeathOfAll() {
        Quartet quartet = new Quartet(4, 4);
        quartet.run(10 * SECOND);
        List<ProposalResult> decisions = propose(quartet, N1, set("a", 2));
        quartet.run(2 * SECOND);
        assertThat(decisions).singleElement().isInstanceOf(ProposalResult.Agreed.class);
        quartet.nodes().forEach(quartet::crash);
        quartet.nodes().forEach(quartet::start);
        quartet.run(10 * SECOND);
        for (NodeId node : quartet.nodes()) {
            assertThat(state(quartet, node).bucket("a")).isEqualTo(properties(2));
        }
    }

    @Test
    void nothingIsToldBeforeItIsDurable() {
        Quartet quartet = new Quartet(7, 1);
        quartet.run(10 * SECOND);
        quartet.disksStandStill = true;
        List<ProposalResult> decisions = propose(quartet, N1, set("a", 2));
        quartet.run(3 * SECOND);
        assertThat(decisions).isEmpty();
        assertThat(quartet.saidUnsaved).contains("Accept").doesNotContain("Accepted");
        assertThat(state(quartet, N1).buckets()).isEmpty();
        quartet.disksStandStill = false;
        quartet.run(SECOND);
        assertThat(decisions).singleElement().isInstanceOf(ProposalResult.Agreed.class);
        assertThat(state(quartet, N1).bucket("a")).isEqualTo(properties(2));
    }

    @Test
    void whileADiskHangsProposalsEndInTimeAndWhatWaitsForItIsBounded() {
        Quartet quartet = new Quartet(7, 1);
        quartet.run(10 * SECOND);
        quartet.disksStandStill = true;
        List<ProposalResult> first = propose(quartet, N1, set("a", 2));
        quartet.run(SECOND);
        List<ProposalResult> others = new ArrayList<>();
        int many = 3 * MetadataLog.MAX_WAITING;
        for (int i = 0; i < many; i++) {
            others.addAll(propose(quartet, N1, set("b" + i, 2)));
        }
        assertThat(others)
                .hasSizeGreaterThanOrEqualTo(many - 2 * MetadataLog.MAX_WAITING)
                .allMatch(ProposalResult.NotAgreed.class::isInstance);
        quartet.run(6 * SECOND);
        assertThat(first).containsExactly(new ProposalResult.Unknown());
        assertThat(quartet.life(N1).metadataLog.waiting()).isEqualTo(MetadataLog.MAX_WAITING);
        quartet.disksStandStill = false;
        quartet.run(20 * SECOND);
        assertThat(first).hasSize(1);
        assertThat(quartet.life(N1).metadataLog.waiting()).isZero();
        List<ProposalResult> last = propose(quartet, N1, set("c", 3));
        quartet.run(10 * SECOND);
        assertThat(last).singleElement().isInstanceOf(ProposalResult.Agreed.class);
    }

    @Test
    void aVoterThatLostItsDiskLearnsAnewAndIsAdmitted() {
        Quartet quartet = new Quartet(5, 4);
        quartet.run(10 * SECOND);
        propose(quartet, N1, set("a", 2));
        quartet.run(5 * SECOND);
        quartet.crash(N2);
        quartet.wipe(N2);
        quartet.start(N2);
        quartet.run(15 * SECOND);
        assertThat(state(quartet, N2).bucket("a")).isEqualTo(properties(2));
        quartet.crash(N3);
        List<ProposalResult> decisions = propose(quartet, N4, set("b", 2));
        quartet.run(15 * SECOND);
        assertThat(decisions).singleElement().isInstanceOf(ProposalResult.Agreed.class);
        assertThat(state(quartet, N2).bucket("b")).isEqualTo(properties(2));
    }

    /** It would vote as if it had promised nothing since the copy was made. */
    @Test
    void aVoterWhoseDirectoryWasPutBackGoesOnAsAnotherOneAndIsAdmitted() {
        Quartet quartet = new Quartet(7, 4);
        quartet.run(10 * SECOND);
        byte[] copy = quartet.copy(N2);
        propose(quartet, N1, set("a", 2));
        quartet.run(5 * SECOND);
        quartet.crash(N2);
        quartet.putBack(N2, copy);
        quartet.start(N2);
        long before = quartet.life(N2).metadataLog.incarnationOf(N2);

        quartet.life(N2).metadataLog.forgot();
        quartet.run(15 * SECOND);

        assertThat(quartet.life(N2).metadataLog.incarnationOf(N2)).isNotEqualTo(before);
        assertThat(state(quartet, N2).bucket("a")).isEqualTo(properties(2));
        quartet.crash(N3);
        List<ProposalResult> decisions = propose(quartet, N4, set("b", 2));
        quartet.run(15 * SECOND);
        assertThat(decisions).singleElement().isInstanceOf(ProposalResult.Agreed.class);
    }

    /** The copy is from the time when nobody else voted, so it cannot know who could admit it. */
    @Test
    void soDoesTheFirstVoterOnceItHearsThatOthersHaveBecomeVotersSince() {
        Quartet quartet = new Quartet(8, 4, 1);
        quartet.run(10 * SECOND);
        byte[] copy = quartet.copy(N1);
        MetadataLog first = quartet.life(N1).metadataLog;
        Voters three = first.voters();
        for (NodeId node : List.of(N2, N3)) {
            three = three.with(node, quartet.life(node).metadataLog.incarnationOf(node));
        }
        first.proposeVoters(three, 5 * SECOND);
        quartet.run(5 * SECOND);
        assertThat(quartet.life(N2).metadataLog.voters()).isEqualTo(three);
        quartet.crash(N1);
        quartet.putBack(N1, copy);
        quartet.start(N1);

        quartet.life(N1).metadataLog.forgot();
        quartet.life(N1).metadataLog.connected(N2);
        quartet.run(15 * SECOND);

        long renewed = quartet.life(N1).metadataLog.incarnationOf(N1);
        assertThat(renewed).isNotEqualTo(three.incarnationOf(N1));
        assertThat(quartet.life(N2).metadataLog.voters()).isEqualTo(three.with(N1, renewed));
    }

    @Test
    void aSnapshotThatMakesNoSenseIsPassedOver() {
        Quartet quartet = new Quartet(6, 4);
        quartet.run(10 * SECOND);
        Snapshot nonsense =
                new Snapshot(
                        new Generation(9, 9),
                        new LogSlot(900),
                        Voters.NOBODY,
                        List.of(),
                        Bytes.ofText("nonsense"));
        quartet.life(N1).metadataLog.received(N2, new MemberMessage.Install(nonsense));
        quartet.run(SECOND);
        assertThat(quartet.notUnderstood).singleElement().asString().contains("a peer's snapshot");
        assertThat(quartet.allAgree()).isTrue();
    }

    /** Whoever was told that its command was agreed on finds it, and nobody goes back. */
    @Test
    void allStayEqualThroughLossCrashesAndLostDisks() {
        Property.forAll(
                40,
                random -> random.nextLong(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Quartet quartet = new Quartet(seed, 4);
                    quartet.run(10 * SECOND);
                    quartet.network.setFaults(0.2, 0);
                    List<Runnable> checks = new ArrayList<>();
                    for (int i = 0; i < 30; i++) {
                        trouble(quartet, random);
                        NodeId node = quartet.nodes().get(random.nextInt(4));
                        if (quartet.isUp(node)) {
                            String bucket = "b" + i;
                            List<ProposalResult> decisions = propose(quartet, node, set(bucket, 2));
                            checks.add(() -> check(quartet, bucket, decisions));
                        }
                        quartet.run(random.nextLong(3 * SECOND));
                    }
                    quartet.network.setFaults(0, 0);
                    quartet.nodes().stream()
                            .filter(node -> !quartet.isUp(node))
                            .toList()
                            .forEach(quartet::start);
                    quartet.run(60 * SECOND);
                    assertThat(quartet.allAgree()).isTrue();
                    checks.forEach(Runnable::run);
                });
    }

    /** At most one voter's disk is lost, or there would be no majority that remembers. */
    private static void trouble(Quartet quartet, SplittableRandom random) {
        NodeId node = quartet.nodes().get(random.nextInt(4));
        if (!quartet.isUp(node)) {
            quartet.start(node);
        } else if (random.nextInt(3) == 0) {
            quartet.crash(node);
            if (node.equals(N4)) {
                quartet.wipe(node);
            }
        }
    }

    private static void check(Quartet quartet, String bucket, List<ProposalResult> decisions) {
        boolean isSet = state(quartet, N1).buckets().containsKey(bucket);
        if (!decisions.isEmpty()) {
            switch (decisions.getFirst()) {
                case ProposalResult.Agreed _ -> assertThat(isSet).as(bucket).isTrue();
                case ProposalResult.NotAgreed _ -> assertThat(isSet).as(bucket).isFalse();
                case ProposalResult.Rejected _, ProposalResult.Unknown _ -> {}
            }
        }
    }

    @Test
    void anOddNumberOfInitialMembersVotes() {
        assertThat(BootstrapSnapshot.voters(List.of(N1), 5)).containsExactly(N1);
        assertThat(BootstrapSnapshot.voters(List.of(N1, N2), 5)).containsExactly(N1);
        assertThat(BootstrapSnapshot.voters(List.of(N1, N2, N3), 5)).containsExactly(N1, N2, N3);
        assertThat(BootstrapSnapshot.voters(List.of(N1, N2, N3, N4), 5))
                .containsExactly(N1, N2, N3);
        assertThat(BootstrapSnapshot.voters(List.of(N1, N2, N3, N4), 3))
                .containsExactly(N1, N2, N3);
    }
}
