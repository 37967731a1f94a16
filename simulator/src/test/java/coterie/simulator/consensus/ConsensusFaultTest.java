package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.golden.ExposingSeed;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the consensus simulation detects every planted fault, as a violation of the expected
 * rule.
 */
class ConsensusFaultTest {

    /** One of this many seeds must expose the fault. Most faults are exposed within fifty. */
    private static final int SEEDS = 1_500;

    /**
     * Needs a start order that rarely occurs at random, and that {@code ConsensusBootstrapTest}
     * scripts.
     */
    private static final ConsensusFault COVERED_BY_BOOTSTRAP_TEST = ConsensusFault.SKIPS_ENROLMENT;

    /** A planted fault, and the rule that it must violate. */
    record FaultCase(LogProtocol protocol, ConsensusFault fault, ConsensusRule rule) {
        FaultCase(ConsensusFault fault, ConsensusRule rule) {
            this(LogProtocol.PAXOS, fault, rule);
        }

        ConsensusSimulation.Result run(long seed, ConsensusFault plantedFault) {
            return ConsensusSimulation.run(ConsensusScenario.of(protocol, seed, plantedFault));
        }
    }

    static Stream<FaultCase> faultCases() {
        return Stream.of(
                new FaultCase(ConsensusFault.FORGETS_VOTE, ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(ConsensusFault.VOTES_WHEN_WIPED, ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        ConsensusFault.ACCEPTS_BELOW_PROMISE, ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(ConsensusFault.IGNORES_ACCEPTED, ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        ConsensusFault.SENDS_BEFORE_PERSIST, ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        ConsensusFault.CONFIRMS_ALWAYS, ConsensusRule.CONFIRMED_LEADER_IS_CURRENT),
                new FaultCase(
                        ConsensusFault.SNAPSHOT_OMITS_PROPOSAL_IDS, ConsensusRule.APPLIED_ONCE),
                new FaultCase(ConsensusFault.LEARNS_WRONG_ENTRY, ConsensusRule.STATES_AGREE),
                new FaultCase(
                        ConsensusFault.REPORTS_UNKNOWN_AS_INEFFECTIVE,
                        ConsensusRule.REPORTED_OUTCOMES_ARE_CORRECT),
                new FaultCase(ConsensusFault.LOSES_PREPARE, ConsensusRule.PROGRESS_IS_MADE),
                new FaultCase(
                        LogProtocol.RAFT,
                        ConsensusFault.RAFT_VOTES_TWICE,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        LogProtocol.RAFT,
                        ConsensusFault.RAFT_VOTES_FOR_STALE_CANDIDATE,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        LogProtocol.RAFT,
                        ConsensusFault.RAFT_FORGETS_ITEMS,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        LogProtocol.RAFT,
                        ConsensusFault.RAFT_COMMITS_ON_RECEIPT,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_IGNORES_RECENCY,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_PROMISES_TWICE,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_EPOCH_WITHOUT_HISTORY,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_FORGETS_PROPOSALS,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_FOLLOWS_OLD_EPOCH,
                        ConsensusRule.ONE_DECISION_PER_SLOT),
                new FaultCase(
                        LogProtocol.ZAB,
                        ConsensusFault.ZAB_DELIVERS_ALL,
                        ConsensusRule.ONE_DECISION_PER_SLOT));
    }

    @ParameterizedTest
    @MethodSource("faultCases")
    @Tag("ci")
    void plantedFaultViolatesItsRule(FaultCase faultCase) {
        ExposingSeed.find(
                "consensus." + faultCase.fault(),
                SEEDS,
                seed ->
                        faultCase
                                .run(seed, faultCase.fault())
                                .violatedRules()
                                .contains(faultCase.rule()),
                seed ->
                        assertThat(faultCase.run(seed, ConsensusFault.NONE).violations())
                                .isEmpty());
    }

    @Test
    void committingItemOfEarlierTermViolatesSafetyInRaftFigure8() {
        for (ConsensusFault fault :
                List.of(ConsensusFault.NONE, ConsensusFault.RAFT_COMMITS_OLD_TERM)) {
            ConsensusTranscript cluster = new ConsensusTranscript(LogProtocol.RAFT, 3, 0, 1, fault);
            ConsensusDemos.figure8(cluster);
            assertThat(
                            cluster.checker()
                                    .violatedRules()
                                    .contains(ConsensusRule.ONE_DECISION_PER_SLOT))
                    .isEqualTo(fault != ConsensusFault.NONE);
        }
    }

    /**
     * An isolated leader usually steps down before another is elected. Restarting the followers
     * makes them elect one sooner.
     */
    private static Set<ConsensusRule> rulesViolatedWhenDeposedLeaderReturns(
            long seed, ConsensusFault fault) {
        ConsensusTranscript cluster = new ConsensusTranscript(LogProtocol.RAFT, 3, 0, seed, fault);
        cluster.host(1).confirmLeadership();
        cluster.advanceMillis(5);
        cluster.isolate(1);
        for (ConsensusHost host : List.of(cluster.host(2), cluster.host(3))) {
            host.crash();
            host.start();
        }
        int newLeader = cluster.awaitLeader(2, 3);
        cluster.propose(newLeader, "y");
        cluster.advanceMillis(50);
        cluster.host(newLeader).crash();
        cluster.heal();
        cluster.propose(1, "x");
        cluster.advanceMillis(50);
        return cluster.checker().violatedRules();
    }

    @Test
    void followerThatAcceptsOldTermLetsDeposedLeaderDecide() {
        assertThat(LongStream.range(0, 20))
                .allMatch(seed ->
                        rulesViolatedWhenDeposedLeaderReturns(seed, ConsensusFault.NONE).isEmpty())
                .anyMatch(seed ->
                        rulesViolatedWhenDeposedLeaderReturns(
                                        seed, ConsensusFault.RAFT_FOLLOWS_OLD_TERM)
                                .contains(ConsensusRule.ONE_DECISION_PER_SLOT));
    }

    /** Only n3 votes for x. The restarted leader is elected without n3, and then sends it y. */
    private static Set<ConsensusRule> rulesViolatedWhenLeaderRestarts(
            long seed, ConsensusFault fault) {
        ConsensusTranscript cluster = new ConsensusTranscript(LogProtocol.PAXOS, 3, 0, seed, fault);
        cluster.isolate(2);
        cluster.propose(1, "x");
        cluster.advanceMillis(4);
        cluster.host(1).crash();
        cluster.isolate(3);
        cluster.host(1).start();
        int leader = cluster.awaitLeader(1, 2);
        cluster.heal();
        cluster.propose(leader, "y");
        cluster.advanceMillis(50);
        return cluster.checker().violatedRules();
    }

    @Test
    void leaderThatForgetsItsPromiseUsesOneBallotForTwoEntries() {
        assertThat(LongStream.range(0, 20))
                .allMatch(seed ->
                        rulesViolatedWhenLeaderRestarts(seed, ConsensusFault.NONE).isEmpty())
                .anyMatch(seed ->
                        rulesViolatedWhenLeaderRestarts(seed, ConsensusFault.FORGETS_PROMISE)
                                .contains(ConsensusRule.NO_NODE_THROWS));
    }

    @Test
    void everyRuleAndEveryFaultHasATestCase() {
        Set<ConsensusRule> rules = faultCases().map(FaultCase::rule).collect(Collectors.toSet());
        Set<ConsensusFault> faults = faultCases().map(FaultCase::fault).collect(Collectors.toSet());
        rules.add(ConsensusRule.NO_NODE_THROWS);
        faults.add(ConsensusFault.FORGETS_PROMISE);
        faults.add(ConsensusFault.NONE);
        faults.add(COVERED_BY_BOOTSTRAP_TEST);
        faults.add(ConsensusFault.RAFT_COMMITS_OLD_TERM);
        faults.add(ConsensusFault.RAFT_FOLLOWS_OLD_TERM);

        assertThat(rules).containsExactlyInAnyOrder(ConsensusRule.values());
        assertThat(faults).containsExactlyInAnyOrder(ConsensusFault.values());
    }
}
