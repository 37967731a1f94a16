package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each mistake that is built in on purpose must be found, by the checker whose business it is. */
class ConsensusFaultTest {

    /** One of so many seeds must show the mistake; most mistakes show within fifty. */
    private static final int SEEDS = 1_500;

    /**
     * Takes an order of starts that hardly comes by chance: {@code ConsensusBootstrapTest} makes
     * it.
     */
    private static final ConsensusFault SEEN_ELSEWHERE = ConsensusFault.SKIPS_ENROLMENT;

    /** A mistake, and the rule that it must be seen to break. */
    record Pair(LogProtocol protocol, ConsensusFault fault, ConsensusRule rule) {
        Pair(ConsensusFault fault, ConsensusRule rule) {
            this(LogProtocol.PAXOS, fault, rule);
        }
    }

    static Stream<Pair> pairs() {
        return Stream.of(
                new Pair(ConsensusFault.FORGETS_PROMISE, ConsensusRule.NO_NODE_BREAKS),
                new Pair(ConsensusFault.FORGETS_VOTE, ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(ConsensusFault.VOTES_WHEN_WIPED, ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(ConsensusFault.ACCEPTS_BELOW_PROMISE, ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(ConsensusFault.IGNORES_ACCEPTED, ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(ConsensusFault.SENDS_BEFORE_PERSIST, ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(ConsensusFault.CONFIRMS_ALWAYS, ConsensusRule.NO_LEADER_IS_DECEIVED),
                new Pair(ConsensusFault.FORGETS_RECENT, ConsensusRule.APPLIED_ONCE),
                new Pair(ConsensusFault.MISHEARS, ConsensusRule.STATES_AGREE),
                new Pair(ConsensusFault.DENIES_UNKNOWN, ConsensusRule.OUTCOMES_ARE_TRUE),
                new Pair(ConsensusFault.LOSES_PREPARE, ConsensusRule.PROGRESS_IS_MADE),
                new Pair(
                        LogProtocol.RAFT,
                        ConsensusFault.RAFT_VOTES_TWICE,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.RAFT,
                        ConsensusFault.RAFT_VOTES_FOR_SHORTER,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.RAFT,
                        ConsensusFault.RAFT_FORGETS_ITEMS,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.RAFT,
                        ConsensusFault.RAFT_COMMITS_ON_RECEIPT,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_IGNORES_RECENCY,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_PROMISES_TWICE,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_EPOCH_WITHOUT_HISTORY,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_FORGETS_PROPOSALS,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_FOLLOWS_OLD_EPOCH,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_DELIVERS_ALL,
                        ConsensusRule.ONE_DECISION_PER_SLOT));
    }

    @ParameterizedTest
    @MethodSource("pairs")
    @Tag("ci")
    void isFoundByItsChecker(Pair pair) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            if (ConsensusSimulation.run(ConsensusScenario.of(pair.protocol(), seed, pair.fault()))
                    .broken()
                    .contains(pair.rule())) {
                ConsensusSimulation.Result sound =
                        ConsensusSimulation.run(
                                ConsensusScenario.of(pair.protocol(), seed, ConsensusFault.NONE));
                assertThat(sound.violations()).as("seed %d without it", seed).isEmpty();
                return;
            }
        }
        assertThat(false).as("%s within %d seeds", pair, SEEDS).isTrue();
    }

    @Test
    void aLeaderThatCommitsByCountingAnOldItemIsContradictedInFigure8() {
        for (ConsensusFault fault :
                List.of(ConsensusFault.NONE, ConsensusFault.RAFT_COMMITS_OLD_TERM)) {
            ConsensusTranscript cluster = new ConsensusTranscript(LogProtocol.RAFT, 3, 0, 1, fault);
            ConsensusDemos.figure8(cluster);
            assertThat(cluster.judge().broken().contains(ConsensusRule.ONE_DECISION_PER_SLOT))
                    .isEqualTo(fault != ConsensusFault.NONE);
        }
    }

    /**
     * A leader that is cut off usually gives up before another is elected; servers that restart
     * elect one sooner.
     */
    private static Set<ConsensusRule> brokenWhenADeposedLeaderComesBack(
            long seed, ConsensusFault fault) {
        ConsensusTranscript cluster = new ConsensusTranscript(LogProtocol.RAFT, 3, 0, seed, fault);
        cluster.host(1).confirm();
        cluster.pass(5);
        cluster.cutOff(1);
        for (ConsensusHost host : List.of(cluster.host(2), cluster.host(3))) {
            host.crash();
            host.start();
        }
        int next = cluster.awaitLead(2, 3);
        cluster.propose(next, "y");
        cluster.pass(50);
        cluster.host(next).crash();
        cluster.heal();
        cluster.propose(1, "x");
        cluster.pass(50);
        return cluster.judge().broken();
    }

    @Test
    void aFollowerOfAnOldTermLetsADeposedLeaderDecide() {
        assertThat(LongStream.range(0, 20))
                .allMatch(seed ->
                        brokenWhenADeposedLeaderComesBack(seed, ConsensusFault.NONE).isEmpty())
                .anyMatch(seed ->
                        brokenWhenADeposedLeaderComesBack(
                                        seed, ConsensusFault.RAFT_FOLLOWS_OLD_TERM)
                                .contains(ConsensusRule.ONE_DECISION_PER_SLOT));
    }

    @Test
    void everyRuleAndEveryMistakeHasItsTest() {
        Set<ConsensusRule> rules = pairs().map(Pair::rule).collect(Collectors.toSet());
        Set<ConsensusFault> faults = pairs().map(Pair::fault).collect(Collectors.toSet());
        faults.add(ConsensusFault.NONE);
        faults.add(SEEN_ELSEWHERE);
        faults.add(ConsensusFault.RAFT_COMMITS_OLD_TERM);
        faults.add(ConsensusFault.RAFT_FOLLOWS_OLD_TERM);

        assertThat(rules).containsExactlyInAnyOrder(ConsensusRule.values());
        assertThat(faults).containsExactlyInAnyOrder(ConsensusFault.values());
    }
}
