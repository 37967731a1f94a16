package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaReport;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.ring.Target;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RoundTest {

    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");
    private static final NodeId C = new NodeId("c");
    private static final NodeId D = new NodeId("d");
    private static final Target D_FOR_B = new Target(D, B);
    private static final PreferenceList LIST =
            Ring.initial(Stream.of(A, B, C, D).map(Member::of).toList(), 4)
                    .preferenceList(new PartitionId(0), 3);
    private static final ExtraQuorum ALL_FOUR = ExtraQuorum.expected(4, ReplicaCount.Symbolic.ALL);

    /** Returns a round with the primaries a, b and c. A sloppy quorum also has the fallback d. */
    private static Round roundWithThreePrimaries(int required, Quorum.Kind kind) {
        Quorum quorum = new Quorum(3, required, kind);
        List<NodeId> fallbacks = quorum.isSloppy() ? List.of(D) : List.of();
        return new Round(List.of(new ReplicaSet(quorum, List.of(A, B, C), fallbacks)));
    }

    private static Round strict(int required) {
        return roundWithThreePrimaries(required, Quorum.Kind.STRICT);
    }

    private static Round sloppy(int required) {
        return roundWithThreePrimaries(required, Quorum.Kind.SLOPPY);
    }

    private static Round withPrimaryState(Round round, NodeId node, ReplicaState state) {
        return round.withState(Target.primary(node), state);
    }

    /**
     * Two random replica sets drawn from nine nodes, and random responses, some from nodes in
     * neither set.
     */
    private record QuorumScenario(
            ReplicaSet firstSet, ReplicaSet secondSet, List<NodeResponse> responses) {

        record NodeResponse(int node, boolean isSuccess) {}

        static QuorumScenario from(SplittableGenerator random) {
            List<NodeResponse> responses = new ArrayList<>();
            for (int i = random.nextInt(25); i > 0; i--) {
                responses.add(new NodeResponse(random.nextInt(11), random.nextBoolean()));
            }
            return new QuorumScenario(
                    randomReplicaSet(random), randomReplicaSet(random), responses);
        }

        private static ReplicaSet randomReplicaSet(SplittableGenerator random) {
            List<NodeId> shuffled = new ArrayList<>();
            for (int i = 0; i < 9; i++) {
                shuffled.add(random.nextInt(i + 1), new NodeId("n" + i));
            }
            int n = random.nextInt(1, 10);
            Quorum quorum = new Quorum(n, random.nextInt(1, n + 1), Quorum.Kind.STRICT);
            return new ReplicaSet(quorum, shuffled.subList(0, n), List.of());
        }
    }

    @Test
    void progressMatchesAnOracleThatEnumeratesAllRemainingResponses() {
        Property.forAll(
                5_000,
                QuorumScenario::from,
                scenario -> {
                    Round singleRing = new Round(List.of(scenario.firstSet()));
                    Round joint = new Round(List.of(scenario.firstSet(), scenario.secondSet()));
                    Map<NodeId, Boolean> successByNode = new TreeMap<>();
                    for (QuorumScenario.NodeResponse response : scenario.responses()) {
                        NodeId node = new NodeId("n" + response.node());
                        ReplicaState state =
                                response.isSuccess() ? ReplicaState.OK : ReplicaState.FAILED;
                        successByNode.put(node, response.isSuccess());
                        singleRing.setState(Target.primary(node), state);
                        joint.setState(Target.primary(node), state);
                        QuorumProgress first = oracle(scenario.firstSet(), successByNode);
                        assertThat(singleRing.progress()).isEqualTo(first);
                        assertThat(joint.progress())
                                .isEqualTo(
                                        combine(
                                                first,
                                                oracle(scenario.secondSet(), successByNode)));
                    }
                });
    }

    private static QuorumProgress oracle(ReplicaSet set, Map<NodeId, Boolean> successByNode) {
        boolean canBeMet = false;
        boolean isAlwaysMet = true;
        long pending =
                set.primaries().stream().filter(node -> !successByNode.containsKey(node)).count();
        long successes =
                set.primaries().stream()
                        .filter(node -> successByNode.getOrDefault(node, false))
                        .count();
        for (int successMask = 0; successMask < 1 << pending; successMask++) {
            boolean meets = successes + Integer.bitCount(successMask) >= set.quorum().required();
            canBeMet |= meets;
            isAlwaysMet &= meets;
        }
        return isAlwaysMet
                ? QuorumProgress.MET
                : canBeMet ? QuorumProgress.PENDING : QuorumProgress.IMPOSSIBLE;
    }

    private static QuorumProgress combine(QuorumProgress first, QuorumProgress second) {
        if (first == QuorumProgress.IMPOSSIBLE || second == QuorumProgress.IMPOSSIBLE) {
            return QuorumProgress.IMPOSSIBLE;
        }
        return first == QuorumProgress.MET ? second : first;
    }

    @Test
    void jointFailureReportsTheRingThatLacksItsQuorum() {
        Quorum twoOfTwo = new Quorum(2, 2, Quorum.Kind.STRICT);
        Round round =
                new Round(
                        List.of(
                                new ReplicaSet(twoOfTwo, List.of(A, B), List.of()),
                                new ReplicaSet(twoOfTwo, List.of(B, C), List.of())));
        round = withPrimaryState(withPrimaryState(round, A, ReplicaState.OK), B, ReplicaState.OK);
        round = withPrimaryState(round, C, ReplicaState.FAILED);

        Failure.QuorumNotMet failure = round.quorumNotMet(Failure.Outcome.UNKNOWN);

        assertThat(failure.required()).isEqualTo(2);
        assertThat(failure.received()).isEqualTo(1);
        assertThat(failure.replicas()).hasSize(3);
    }

    @Test
    void failureReportsEachPrimaryOrTheFallbackThatRespondedForIt() {
        Round round = sloppy(3).withState(D_FOR_B, ReplicaState.OK);
        round = withPrimaryState(round, C, ReplicaState.UNREACHABLE);

        Failure.QuorumNotMet failure = round.quorumNotMet(Failure.Outcome.UNKNOWN);

        assertThat(failure.required()).isEqualTo(3);
        assertThat(failure.received()).isEqualTo(1);
        assertThat(failure.replicas())
                .containsExactly(
                        new ReplicaReport(Target.primary(A), ReplicaState.PENDING),
                        new ReplicaReport(D_FOR_B, ReplicaState.OK),
                        new ReplicaReport(Target.primary(C), ReplicaState.UNREACHABLE));
    }

    @Test
    void timedOutPrimaryGetsAFallbackButItsLateResponseStillCounts() {
        Round round =
                withPrimaryState(
                        withPrimaryState(sloppy(2), A, ReplicaState.OK), B, ReplicaState.PENDING);
        assertThat(round.receivedOrPendingCount()).isEqualTo(2);

        round.markPendingTimedOut();
        assertThat(round.receivedOrPendingCount()).isEqualTo(1);
        assertThat(round.primariesNeedingFallback()).containsExactly(B, C);
        assertThat(round.nextFallbackFor(B, _ -> true)).isEqualTo(D_FOR_B);
        assertThat(round.progress()).isEqualTo(QuorumProgress.PENDING);

        assertThat(withPrimaryState(round, B, ReplicaState.OK).progress())
                .isEqualTo(QuorumProgress.MET);
        assertThat(round.withState(D_FOR_B, ReplicaState.OK).progress())
                .isEqualTo(QuorumProgress.MET);
    }

    @Test
    void primaryAndItsFallbackCountOnceAndTheFirstResponseWins() {
        Round round = sloppy(3).withState(D_FOR_B, ReplicaState.OK);
        round = withPrimaryState(withPrimaryState(round, B, ReplicaState.OK), A, ReplicaState.OK);

        assertThat(round.progress()).isEqualTo(QuorumProgress.PENDING);
        assertThat(round.countedTargets()).containsExactly(D_FOR_B, Target.primary(A));
    }

    @Test
    void fallbackIsUsedAtMostOnceAndNeverInAStrictQuorum() {
        assertThat(strict(2).nextFallbackFor(B, _ -> true)).isNull();
        assertThat(sloppy(2).nextFallbackFor(B, node -> !node.equals(D))).isNull();
        assertThat(sloppy(2).withState(D_FOR_B, ReplicaState.FAILED).nextFallbackFor(C, _ -> true))
                .isNull();
    }

    @Test
    void unverifiedResponseNeverCountsInAStrictQuorum() {
        Round round = withPrimaryState(strict(2), A, ReplicaState.UNVERIFIED);
        assertThat(round.progress()).isEqualTo(QuorumProgress.PENDING);
        assertThat(withPrimaryState(round, B, ReplicaState.UNVERIFIED).progress())
                .isEqualTo(QuorumProgress.IMPOSSIBLE);
    }

    @Test
    void unverifiedResponseCountsInASloppyQuorumOnlyAsALastResort() {
        Round round =
                withPrimaryState(
                        withPrimaryState(sloppy(2), A, ReplicaState.UNVERIFIED),
                        B,
                        ReplicaState.OK);
        assertThat(round.progress()).isEqualTo(QuorumProgress.PENDING);

        Round failed = withPrimaryState(round, C, ReplicaState.FAILED);
        assertThat(failed.progress()).isEqualTo(QuorumProgress.MET);
        assertThat(failed.countedTargets()).containsExactly(Target.primary(B), Target.primary(A));
        assertThat(withPrimaryState(round, C, ReplicaState.OK).countedTargets())
                .containsExactly(Target.primary(B), Target.primary(C));
    }

    @Test
    void replicaSetRequiresExactlyNPrimaries() {
        Quorum twoOfThree = new Quorum(3, 2, Quorum.Kind.STRICT);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new ReplicaSet(twoOfThree, List.of(A, B), List.of()));
    }

    /** Returns a strict round of a, b and c, which also expects these quorums. */
    private static Round expecting(int required, ExtraQuorum... extras) {
        return Round.of(
                List.of(LIST),
                new QuorumSpec(
                        3,
                        new ReplicaCount.Exactly(required),
                        Quorum.Kind.STRICT,
                        List.of(extras)));
    }

    private static Round with(Round round, ReplicaState state, NodeId... nodes) {
        for (NodeId node : nodes) {
            round.setState(Target.primary(node), state);
        }
        return round;
    }

    @Test
    void requiredExtraQuorumDecidesTheProgressButAnExpectedOneDoesNot() {
        Round required = with(expecting(2, ExtraQuorum.majorityOf(4)), ReplicaState.OK, A, B);
        Round expected = with(expecting(2, ALL_FOUR), ReplicaState.OK, A, B);

        assertThat(required.progress()).isEqualTo(QuorumProgress.PENDING);
        assertThat(required.isJointQuorum()).isTrue();
        assertThat(required.maxReplicaCount()).isEqualTo(4);
        assertThat(required.hasEnoughPrimaries()).isTrue();
        assertThat(required.areRequiredSetsCovered()).isFalse();
        assertThat(required.quorumNotMet(Failure.Outcome.UNKNOWN).required()).isEqualTo(3);
        assertThat(expected.progress()).isEqualTo(QuorumProgress.MET);
        assertThat(expected.isJointQuorum()).isFalse();
        assertThat(expected.areRequiredSetsCovered()).isTrue();
    }

    @Test
    void everyRingNeedsItsQuorum() {
        QuorumSpec one = new QuorumSpec(3, ReplicaCount.Symbolic.ONE, Quorum.Kind.STRICT);

        assertThat(Round.of(List.of(LIST, LIST), one).isJointQuorum()).isTrue();
        assertThat(expecting(2).hasEnoughPrimaries()).isFalse();
    }

    @Test
    void expectedNodesAreThoseThatMayStillRespond() {
        Round round = with(expecting(1, ALL_FOUR), ReplicaState.OK, A);
        with(round, ReplicaState.TIMEOUT, B);
        with(round, ReplicaState.PENDING, C);
        assertThat(round.expectedNodes()).containsExactly(B, C, D);

        assertThat(with(round, ReplicaState.FAILED, C).expectedNodes()).containsExactly(B, D);
        assertThat(with(round, ReplicaState.OK, B, C, D).expectedNodes()).isEmpty();
        assertThat(round.uncoveredSets()).isEmpty();
    }

    @Test
    void unverifiedResponsesCoverAnExpectedQuorumButDoNotVerifyIt() {
        Round round = with(expecting(1, ALL_FOUR), ReplicaState.UNVERIFIED, A, B, C, D);
        assertThat(round.uncoveredSets()).isEmpty();
        assertThat(with(round, ReplicaState.OK, D).hasVerifiedPrimaryInEachSet()).isFalse();
        assertThat(with(round, ReplicaState.OK, A).hasVerifiedPrimaryInEachSet()).isTrue();

        assertThat(round.lacksVerifiedExpectedQuorum()).isTrue();
        assertThat(with(round, ReplicaState.OK, B, C).lacksVerifiedExpectedQuorum()).isFalse();
    }

    @Test
    void incompleteReadReportsItsOwnQuorumBeforeTheFirstUnmetExpectedOne() {
        ExtraQuorum first = ExtraQuorum.expected(1, ReplicaCount.Symbolic.ONE);
        Round round = with(expecting(2, first, ALL_FOUR), ReplicaState.OK, A);
        assertThat(round.incompleteRead(_ -> true).required()).isEqualTo(2);

        with(round, ReplicaState.OK, B);

        assertThat(round.incompleteRead(C::equals).replicas())
                .extracting(ReplicaReport::state)
                .containsExactly(
                        ReplicaState.OK,
                        ReplicaState.OK,
                        ReplicaState.TIMEOUT,
                        ReplicaState.UNREACHABLE);
    }

    @Test
    void fullDisksAreBlamedOnlyIfTheyAlonePreventTheQuorum() {
        Round round = with(with(strict(2), ReplicaState.FULL, A), ReplicaState.FAILED, B);

        assertThat(round.notApplied()).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(with(round, ReplicaState.FULL, C).notApplied())
                .isEqualTo(Failure.StorageFull.FULL);
    }

    @Test
    void replicaInAnotherRegionIsAwaitedButNeitherCountsNorHasOrIsAFallback() {
        Round round = sloppy(3);
        round.addRecipients(List.of(C, D));
        assertThat(round.nextFallbackFor(A, _ -> true)).isNull();
        assertThat(round.needsFallback(D)).isFalse();

        with(with(round, ReplicaState.OK, A, B), ReplicaState.FAILED, C);
        assertThat(with(round, ReplicaState.PENDING, D).isComplete()).isFalse();
        assertThat(with(round, ReplicaState.TIMEOUT, D).isComplete()).isFalse();
        assertThat(round.awaitedTargets()).containsExactly(Target.primary(D));
        assertThat(with(round, ReplicaState.OK, D).isComplete()).isTrue();

        assertThat(round.countedTargets()).containsExactly(Target.primary(A), Target.primary(B));
        assertThat(round.recipients()).filteredOn(round::isPositionFilled).containsExactly(A, B, D);
    }

    @Test
    void nodeWithoutAPositionIsNotAwaited() {
        Round round = with(strict(2), ReplicaState.PENDING, A, D);

        assertThat(round.awaitedTargets()).containsExactly(Target.primary(A));
    }

    @Test
    void onlyAPositionWithoutAResponseOrARequestNeedsAFallback() {
        Round round = with(with(sloppy(2), ReplicaState.UNVERIFIED, A), ReplicaState.PENDING, B);

        assertThat(round.primariesNeedingFallback()).containsExactly(C);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedPositionReportsThePrimarysReason(boolean fallbackFailsFirst) {
        Round round = sloppy(3).withState(D_FOR_B, ReplicaState.FULL);
        with(round, ReplicaState.UNREACHABLE, B);
        if (!fallbackFailsFirst) {
            round.setState(D, ReplicaState.FULL);
        }

        assertThat(round.targetOf(D)).isEqualTo(D_FOR_B);
        assertThat(round.quorumNotMet(Failure.Outcome.UNKNOWN).replicas())
                .contains(new ReplicaReport(Target.primary(B), ReplicaState.UNREACHABLE));
    }

    @Test
    void pendingFallbackIsReportedAsItsPrimary() {
        Round round = sloppy(3).withState(D_FOR_B, ReplicaState.PENDING);

        assertThat(round.quorumNotMet(Failure.Outcome.UNKNOWN).replicas())
                .extracting(ReplicaReport::replica)
                .allMatch(Target::isPrimary);
    }

    @Test
    void strictReceiptOmitsUnverifiedResponses() {
        Round round = with(with(strict(2), ReplicaState.UNVERIFIED, A), ReplicaState.OK, B);

        assertThat(round.countedTargets()).containsExactly(Target.primary(B));
    }
}
