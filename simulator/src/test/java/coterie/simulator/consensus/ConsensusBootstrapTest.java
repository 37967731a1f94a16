package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.member.LogNode;
import coterie.consensus.member.MemberMessage;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the bootstrap of three initial members when one starts late and another loses its disk. */
@ParameterizedClass
@EnumSource(LogProtocol.class)
class ConsensusBootstrapTest {
    private final LogProtocol protocol;

    private final VirtualTime time = new VirtualTime();
    private final ConsensusChecker checker = new ConsensusChecker(time::nanos);

    ConsensusBootstrapTest(LogProtocol protocol) {
        this.protocol = protocol;
    }

    private ConsensusCluster newCluster(int initialMembers, ConsensusFault fault) {
        ConsensusCluster cluster =
                new ConsensusCluster(
                        protocol,
                        time,
                        initialMembers,
                        0,
                        ConsensusScenario.SETTINGS,
                        fault,
                        new SplittableRandom(1),
                        checker);
        cluster.configureNetwork(0, ConsensusScenario.MILLIS, 2 * ConsensusScenario.MILLIS);
        return cluster;
    }

    private void advanceMillis(long millis) {
        time.advanceMillis(millis);
    }

    private static void propose(ConsensusHost host, String command) {
        host.propose(node -> new Entry.Command(node.newProposalId(), Bytes.ofText(command)), 1);
    }

    private static boolean canVote(ConsensusHost host) {
        LogNode node = host.node();
        return node != null && node.canVote();
    }

    /**
     * n1 and n2 try to choose an entry before n3 has ever started. Then n2 loses its disk, and runs
     * with only n3.
     */
    private ConsensusCluster proposeThenWipeVoter(ConsensusFault fault) {
        ConsensusCluster cluster = newCluster(3, fault);
        cluster.host(1).start();
        cluster.host(2).start();
        advanceMillis(4_000);
        propose(cluster.host(1), "x");
        advanceMillis(1_000);
        cluster.host(1).crash();
        cluster.host(2).crash();
        cluster.host(2).wipe();
        cluster.host(2).start();
        cluster.host(3).start();
        advanceMillis(6_000);
        return cluster;
    }

    @Test
    void withoutEnrolmentAWipedVoterCausesTwoDecisionsInOneSlot() {
        proposeThenWipeVoter(ConsensusFault.SKIPS_ENROLMENT);

        assertThat(checker.violatedRules()).contains(ConsensusRule.ONE_DECISION_PER_SLOT);
    }

    @Test
    void initialMemberCannotVoteUntilEnoughOthersHaveEnrolledIt() {
        ConsensusCluster cluster = proposeThenWipeVoter(ConsensusFault.NONE);

        assertThat(checker.violations()).isEmpty();
        assertThat(cluster.hosts()).noneMatch(ConsensusBootstrapTest::canVote);

        cluster.host(1).start();
        advanceMillis(6_000);

        assertThat(checker.violations()).isEmpty();
        assertThat(cluster.hosts()).allMatch(ConsensusBootstrapTest::canVote);
    }

    @Test
    void memberThatEnrolsLateIsAdmittedWithTheOthers() {
        // A lost disk between two steps of the admission would leave only one voter.
        for (int millis = 0; millis < 30; millis++) {
            new ConsensusBootstrapTest(protocol).wipeFollowerAfterTheFirstElection(millis);
        }
    }

    private void wipeFollowerAfterTheFirstElection(int delayMillis) {
        ConsensusCluster cluster = newCluster(3, ConsensusFault.NONE);
        // n3 asks first. It confirms the other two, but their confirmations are lost.
        List<Long> askers = new ArrayList<>();
        cluster.setDropFilter(message -> {
            if (message instanceof MemberMessage.Enrol request) {
                askers.add(request.incarnation());
            }
            return message instanceof MemberMessage.Enrolled reply
                    && reply.incarnation() == askers.getFirst();
        });
        cluster.host(3).start();
        advanceMillis(1_000);
        cluster.hosts().forEach(ConsensusHost::start);
        for (int millis = 0;
                millis < 4_000
                        && cluster.hosts().stream().noneMatch(host -> host.node().isLeading());
                millis++) {
            advanceMillis(1);
        }

        advanceMillis(delayMillis);
        ConsensusHost follower = cluster.host(cluster.host(1).node().isLeading() ? 2 : 1);
        follower.crash();
        follower.wipe();
        follower.start();
        cluster.setDropFilter(_ -> false);
        advanceMillis(10_000);

        assertThat(checker.violations()).isEmpty();
        assertThat(cluster.hosts()).allMatch(ConsensusBootstrapTest::canVote);
    }

    @Test
    void twoOfThreeVotersSufficeAfterBootstrap() {
        ConsensusCluster cluster = newCluster(3, ConsensusFault.NONE);
        cluster.hosts().forEach(ConsensusHost::start);
        advanceMillis(4_000);
        cluster.host(3).crash();

        propose(cluster.host(2), "x");
        advanceMillis(4_000);

        assertThat(cluster.host(1).stateMachine().appliedCommands()).isEqualTo("2 x\n");
    }

    @Test
    void bootstrapNeedsOneOfOneOrFourOfFiveMembers() {
        ConsensusCluster singleNode = newCluster(1, ConsensusFault.NONE);
        singleNode.host(1).start();
        advanceMillis(4_000);
        assertThat(canVote(singleNode.host(1))).isTrue();

        ConsensusCluster fiveNodes = newCluster(5, ConsensusFault.NONE);
        fiveNodes.hosts().subList(0, 3).forEach(ConsensusHost::start);
        advanceMillis(4_000);
        assertThat(fiveNodes.hosts()).noneMatch(ConsensusBootstrapTest::canVote);
        fiveNodes.host(4).start();
        advanceMillis(4_000);
        assertThat(fiveNodes.hosts().subList(0, 4)).allMatch(ConsensusBootstrapTest::canVote);
    }
}
