package coterie.consensus.simulation;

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
class FaultTest {

    /** One of so many seeds must show the mistake; most mistakes show within fifty. */
    private static final int SEEDS = 1_500;

    /** Takes an order of starts that hardly comes by chance: {@code FoundingTest} makes it. */
    private static final Fault SEEN_ELSEWHERE = Fault.SKIPS_ENROLMENT;

    /** A mistake, and the rule that it must be seen to break. */
    record Pair(LogProtocol protocol, Fault fault, Rule rule) {
        Pair(Fault fault, Rule rule) {
            this(LogProtocol.PAXOS, fault, rule);
        }
    }

    static Stream<Pair> pairs() {
        return Stream.of(
                new Pair(Fault.FORGETS_PROMISE, Rule.NO_NODE_BREAKS),
                new Pair(Fault.FORGETS_VOTE, Rule.ONE_DECISION_PER_SLOT),
                new Pair(Fault.VOTES_WHEN_WIPED, Rule.ONE_DECISION_PER_SLOT),
                new Pair(Fault.ACCEPTS_BELOW_PROMISE, Rule.ONE_DECISION_PER_SLOT),
                new Pair(Fault.IGNORES_ACCEPTED, Rule.ONE_DECISION_PER_SLOT),
                new Pair(Fault.SENDS_BEFORE_PERSIST, Rule.ONE_DECISION_PER_SLOT),
                new Pair(Fault.CONFIRMS_ALWAYS, Rule.NO_LEADER_IS_DECEIVED),
                new Pair(Fault.FORGETS_RECENT, Rule.APPLIED_ONCE),
                new Pair(Fault.MISHEARS, Rule.STATES_AGREE),
                new Pair(Fault.DENIES_UNKNOWN, Rule.OUTCOMES_ARE_TRUE),
                new Pair(Fault.LOSES_PREPARE, Rule.PROGRESS_IS_MADE),
                new Pair(LogProtocol.RAFT, Fault.RAFT_VOTES_TWICE, Rule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.RAFT, Fault.RAFT_VOTES_FOR_SHORTER, Rule.ONE_DECISION_PER_SLOT),
                new Pair(LogProtocol.RAFT, Fault.RAFT_FORGETS_ITEMS, Rule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.RAFT,
                        Fault.RAFT_COMMITS_ON_RECEIPT,
                        Rule.ONE_DECISION_PER_SLOT),
                new Pair(LogProtocol.ZAB, Fault.ZAB_IGNORES_RECENCY, Rule.ONE_DECISION_PER_SLOT),
                new Pair(LogProtocol.ZAB, Fault.ZAB_PROMISES_TWICE, Rule.ONE_DECISION_PER_SLOT),
                new Pair(
                        LogProtocol.ZAB,
                        Fault.ZAB_EPOCH_WITHOUT_HISTORY,
                        Rule.ONE_DECISION_PER_SLOT),
                new Pair(LogProtocol.ZAB, Fault.ZAB_FORGETS_PROPOSALS, Rule.ONE_DECISION_PER_SLOT),
                new Pair(LogProtocol.ZAB, Fault.ZAB_FOLLOWS_OLD_EPOCH, Rule.ONE_DECISION_PER_SLOT),
                new Pair(LogProtocol.ZAB, Fault.ZAB_DELIVERS_ALL, Rule.ONE_DECISION_PER_SLOT));
    }

    @ParameterizedTest
    @MethodSource("pairs")
    @Tag("ci")
    void isFoundByItsChecker(Pair pair) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            if (Simulation.run(Scenario.of(pair.protocol(), seed, pair.fault()))
                    .broken()
                    .contains(pair.rule())) {
                Simulation.Result sound =
                        Simulation.run(Scenario.of(pair.protocol(), seed, Fault.NONE));
                assertThat(sound.violations()).as("seed %d without it", seed).isEmpty();
                return;
            }
        }
        assertThat(false).as("%s within %d seeds", pair, SEEDS).isTrue();
    }

    @Test
    void aLeaderThatCommitsByCountingAnOldItemIsContradictedInFigure8() {
        for (Fault fault : List.of(Fault.NONE, Fault.RAFT_COMMITS_OLD_TERM)) {
            Transcript cluster = new Transcript(LogProtocol.RAFT, 3, 0, 1, fault);
            LogPlays.figure8(cluster);
            assertThat(cluster.judge().broken().contains(Rule.ONE_DECISION_PER_SLOT))
                    .isEqualTo(fault != Fault.NONE);
        }
    }

    /**
     * A leader that is cut off usually gives up before another is elected; servers that restart
     * elect one sooner.
     */
    private static Set<Rule> brokenWhenADeposedLeaderComesBack(long seed, Fault fault) {
        Transcript cluster = new Transcript(LogProtocol.RAFT, 3, 0, seed, fault);
        cluster.host(1).confirm();
        cluster.pass(5);
        cluster.cutOff(1);
        for (Host host : List.of(cluster.host(2), cluster.host(3))) {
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
                .allMatch(seed -> brokenWhenADeposedLeaderComesBack(seed, Fault.NONE).isEmpty())
                .anyMatch(seed ->
                        brokenWhenADeposedLeaderComesBack(seed, Fault.RAFT_FOLLOWS_OLD_TERM)
                                .contains(Rule.ONE_DECISION_PER_SLOT));
    }

    @Test
    void everyRuleAndEveryMistakeHasItsTest() {
        Set<Rule> rules = pairs().map(Pair::rule).collect(Collectors.toSet());
        Set<Fault> faults = pairs().map(Pair::fault).collect(Collectors.toSet());
        faults.add(Fault.NONE);
        faults.add(SEEN_ELSEWHERE);
        faults.add(Fault.RAFT_COMMITS_OLD_TERM);
        faults.add(Fault.RAFT_FOLLOWS_OLD_TERM);

        assertThat(rules).containsExactlyInAnyOrder(Rule.values());
        assertThat(faults).containsExactlyInAnyOrder(Fault.values());
    }
}
