package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaReport;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.Quorum;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.junit.jupiter.api.Test;

class RoundTest {

    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");
    private static final NodeId C = new NodeId("c");
    private static final NodeId D = new NodeId("d");
    private static final Target D_FOR_B = new Target(D, B);

    /** Who of three primaries must answer. Where the quorum is sloppy, d may stand in for one. */
    private static Round ofThree(int required, Quorum.Kind kind) {
        Quorum quorum = new Quorum(3, required, kind);
        List<NodeId> fallbacks = quorum.isSloppy() ? List.of(D) : List.of();
        return new Round(List.of(new ReplicaSet(quorum, List.of(A, B, C), fallbacks)));
    }

    private static Round strict(int required) {
        return ofThree(required, Quorum.Kind.STRICT);
    }

    private static Round sloppy(int required) {
        return ofThree(required, Quorum.Kind.SLOPPY);
    }

    private static Round heard(Round round, NodeId node, ReplicaState state) {
        return round.with(Target.primary(node), state);
    }

    /** What some of nine nodes answer, those of two rings and strangers among them. */
    private record Story(ReplicaSet one, ReplicaSet other, List<Answer> answers) {

        record Answer(int node, boolean counts) {}

        static Story from(SplittableGenerator random) {
            List<Answer> answers = new ArrayList<>();
            for (int i = random.nextInt(25); i > 0; i--) {
                answers.add(new Answer(random.nextInt(11), random.nextBoolean()));
            }
            return new Story(set(random), set(random), answers);
        }

        private static ReplicaSet set(SplittableGenerator random) {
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
    void agreesWithAnOracleThatTriesEveryFuture() {
        Property.forAll(
                5_000,
                Story::from,
                story -> {
                    Round one = new Round(List.of(story.one()));
                    Round joint = new Round(List.of(story.one(), story.other()));
                    Map<NodeId, Boolean> heard = new TreeMap<>();
                    for (Story.Answer answer : story.answers()) {
                        NodeId node = new NodeId("n" + answer.node());
                        ReplicaState state =
                                answer.counts() ? ReplicaState.OK : ReplicaState.FAILED;
                        heard.put(node, answer.counts());
                        one = heard(one, node, state);
                        joint = heard(joint, node, state);
                        QuorumProgress first = oracle(story.one(), heard);
                        assertThat(one.progress()).isEqualTo(first);
                        assertThat(joint.progress())
                                .isEqualTo(both(first, oracle(story.other(), heard)));
                    }
                });
    }

    private static QuorumProgress oracle(ReplicaSet set, Map<NodeId, Boolean> heard) {
        boolean someFutureMeets = false;
        boolean everyFutureMeets = true;
        long open = set.primaries().stream().filter(node -> !heard.containsKey(node)).count();
        long now = set.primaries().stream().filter(node -> heard.getOrDefault(node, false)).count();
        for (int future = 0; future < 1 << open; future++) {
            boolean meets = now + Integer.bitCount(future) >= set.quorum().required();
            someFutureMeets |= meets;
            everyFutureMeets &= meets;
        }
        return everyFutureMeets
                ? QuorumProgress.MET
                : someFutureMeets ? QuorumProgress.PENDING : QuorumProgress.IMPOSSIBLE;
    }

    private static QuorumProgress both(QuorumProgress one, QuorumProgress other) {
        if (one == QuorumProgress.IMPOSSIBLE || other == QuorumProgress.IMPOSSIBLE) {
            return QuorumProgress.IMPOSSIBLE;
        }
        return one == QuorumProgress.MET ? other : one;
    }

    @Test
    void ofTwoRingsItTellsOfTheOneThatLacksAnswers() {
        Quorum two = new Quorum(2, 2, Quorum.Kind.STRICT);
        Round round =
                new Round(
                        List.of(
                                new ReplicaSet(two, List.of(A, B), List.of()),
                                new ReplicaSet(two, List.of(B, C), List.of())));
        round = heard(heard(round, A, ReplicaState.OK), B, ReplicaState.OK);
        round = heard(round, C, ReplicaState.FAILED);

        Failure.QuorumNotMet failure = round.notMet(Failure.Outcome.UNKNOWN);

        assertThat(failure.required()).isEqualTo(2);
        assertThat(failure.received()).isEqualTo(1);
        assertThat(failure.replicas()).hasSize(3);
    }

    @Test
    void aFailureTellsWhatBecameOfEachPrimaryAndNamesTheFallbackThatDidAnswer() {
        Round round = sloppy(3).with(D_FOR_B, ReplicaState.OK);
        round = heard(round, C, ReplicaState.UNREACHABLE);

        Failure.QuorumNotMet failure = round.notMet(Failure.Outcome.UNKNOWN);

        assertThat(failure.required()).isEqualTo(3);
        assertThat(failure.received()).isEqualTo(1);
        assertThat(failure.replicas())
                .containsExactly(
                        new ReplicaReport(Target.primary(A), ReplicaState.PENDING),
                        new ReplicaReport(D_FOR_B, ReplicaState.OK),
                        new ReplicaReport(Target.primary(C), ReplicaState.UNREACHABLE));
    }

    @Test
    void whoIsSilentMayAnswerYetThoughOthersAreAskedInItsPlace() {
        Round round = heard(heard(sloppy(2), A, ReplicaState.OK), B, ReplicaState.PENDING);
        assertThat(round.expected()).isEqualTo(2);

        Round late = round.late();
        assertThat(late.expected()).isEqualTo(1);
        assertThat(late.deserted()).containsExactly(B, C);
        assertThat(late.standInFor(B, _ -> true)).isEqualTo(D_FOR_B);
        assertThat(late.progress()).isEqualTo(QuorumProgress.PENDING);

        assertThat(heard(late, B, ReplicaState.OK).progress()).isEqualTo(QuorumProgress.MET);
        assertThat(late.with(D_FOR_B, ReplicaState.OK).progress()).isEqualTo(QuorumProgress.MET);
    }

    @Test
    void aPlaceCountsOnceInTheOrderOfArrival() {
        Round round = sloppy(3).with(D_FOR_B, ReplicaState.OK);
        round = heard(heard(round, B, ReplicaState.OK), A, ReplicaState.OK);

        assertThat(round.progress()).isEqualTo(QuorumProgress.PENDING);
        assertThat(round.counted()).containsExactly(D_FOR_B, Target.primary(A));
    }

    @Test
    void aFallbackStandsInOnceAndNeverInAStrictQuorum() {
        assertThat(strict(2).standInFor(B, _ -> true)).isNull();
        assertThat(sloppy(2).standInFor(B, node -> !node.equals(D))).isNull();
        assertThat(sloppy(2).with(D_FOR_B, ReplicaState.FAILED).standInFor(C, _ -> true)).isNull();
    }

    @Test
    void anUnverifiedAnswerNeverCountsInAStrictQuorum() {
        Round round = heard(strict(2), A, ReplicaState.UNVERIFIED);
        assertThat(round.progress()).isEqualTo(QuorumProgress.PENDING);
        assertThat(heard(round, B, ReplicaState.UNVERIFIED).progress())
                .isEqualTo(QuorumProgress.IMPOSSIBLE);
    }

    @Test
    void inASloppyQuorumItCountsWhereNoBetterAnswerCanCome() {
        Round round = heard(heard(sloppy(2), A, ReplicaState.UNVERIFIED), B, ReplicaState.OK);
        assertThat(round.progress()).isEqualTo(QuorumProgress.PENDING);

        Round failed = heard(round, C, ReplicaState.FAILED);
        assertThat(failed.progress()).isEqualTo(QuorumProgress.MET);
        assertThat(failed.counted()).containsExactly(Target.primary(B), Target.primary(A));
        assertThat(heard(round, C, ReplicaState.OK).counted())
                .containsExactly(Target.primary(B), Target.primary(C));
    }

    @Test
    void needsExactlyNPrimaries() {
        Quorum three = new Quorum(3, 2, Quorum.Kind.STRICT);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new ReplicaSet(three, List.of(A, B), List.of()));
    }
}
