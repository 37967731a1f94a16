package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.member.LogNode;
import coterie.storage.testkit.VirtualTime;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** How three founders begin, when one comes late and one loses its disk. */
@ParameterizedClass
@EnumSource(LogProtocol.class)
class ConsensusBootstrapTest {
    private final LogProtocol protocol;

    private final VirtualTime time = new VirtualTime();
    private final ConsensusChecker judge = new ConsensusChecker(time::nanos);

    ConsensusBootstrapTest(LogProtocol protocol) {
        this.protocol = protocol;
    }

    private ConsensusCluster initialMembers(int number, ConsensusFault fault) {
        ConsensusCluster cluster =
                new ConsensusCluster(
                        protocol,
                        time,
                        number,
                        0,
                        ConsensusScenario.SETTINGS,
                        fault,
                        new SplittableRandom(1),
                        judge);
        cluster.network(0, ConsensusScenario.MILLIS, 2 * ConsensusScenario.MILLIS);
        return cluster;
    }

    private void pass(long millis) {
        time.pass(millis);
    }

    private static void propose(ConsensusHost host, String command) {
        host.propose(node -> new Entry.Command(node.nextId(), Bytes.ofText(command)), 1);
    }

    private static boolean mayVote(ConsensusHost host) {
        LogNode node = host.node();
        return node != null && node.mayVote();
    }

    /** n1 and n2 choose while n3 has never been up; then n2 forgets it, and meets n3 alone. */
    private ConsensusCluster chosenAndForgotten(ConsensusFault fault) {
        ConsensusCluster cluster = initialMembers(3, fault);
        cluster.host(1).start();
        cluster.host(2).start();
        pass(4_000);
        propose(cluster.host(1), "x");
        pass(1_000);
        cluster.host(1).crash();
        cluster.host(2).crash();
        cluster.host(2).wipe();
        cluster.host(2).start();
        cluster.host(3).start();
        pass(6_000);
        return cluster;
    }

    @Test
    void whatTwoOfThreeChoseCouldBeChosenAgainHadTheThirdNotBeenAsked() {
        chosenAndForgotten(ConsensusFault.SKIPS_ENROLMENT);

        assertThat(judge.broken()).contains(ConsensusRule.ONE_DECISION_PER_SLOT);
    }

    @Test
    void noInitialMemberVotesBeforeEnoughOthersHaveMetIt() {
        ConsensusCluster cluster = chosenAndForgotten(ConsensusFault.NONE);

        assertThat(judge.violations()).isEmpty();
        assertThat(cluster.hosts()).noneMatch(ConsensusBootstrapTest::mayVote);

        cluster.host(1).start();
        pass(6_000);

        assertThat(judge.violations()).isEmpty();
        assertThat(cluster.hosts()).allMatch(ConsensusBootstrapTest::mayVote);
    }

    @Test
    void onceAllHaveMetTwoOfThreeAreEnough() {
        ConsensusCluster cluster = initialMembers(3, ConsensusFault.NONE);
        cluster.hosts().forEach(ConsensusHost::start);
        pass(4_000);
        cluster.host(3).crash();

        propose(cluster.host(2), "x");
        pass(4_000);

        assertThat(cluster.host(1).ledger().lines()).isEqualTo("2 x\n");
    }

    @Test
    void oneInitialMemberAloneAndFourOfFiveBeginAtOnce() {
        ConsensusCluster alone = initialMembers(1, ConsensusFault.NONE);
        alone.host(1).start();
        pass(4_000);
        assertThat(mayVote(alone.host(1))).isTrue();

        ConsensusCluster five = initialMembers(5, ConsensusFault.NONE);
        five.hosts().subList(0, 3).forEach(ConsensusHost::start);
        pass(4_000);
        assertThat(five.hosts()).noneMatch(ConsensusBootstrapTest::mayVote);
        five.host(4).start();
        pass(4_000);
        assertThat(five.hosts().subList(0, 4)).allMatch(ConsensusBootstrapTest::mayVote);
    }
}
