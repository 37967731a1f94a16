package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.LogNode;
import coterie.consensus.paxos.ForcedRecovery;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests a forced recovery after three of five initial members are presumed lost, and later return.
 */
class RecoveredClusterTest {

    private final VirtualTime time = new VirtualTime();
    private final ConsensusChecker checker = new ConsensusChecker(time::nanos);
    private final ConsensusCluster cluster =
            new ConsensusCluster(
                    LogProtocol.PAXOS,
                    time,
                    5,
                    0,
                    ConsensusScenario.SETTINGS,
                    ConsensusFault.NONE,
                    new SplittableRandom(1),
                    checker);

    private void advanceMillis(long millis) {
        time.advanceMillis(millis);
    }

    private void propose(int number, String command) {
        cluster.host(number)
                .propose(
                        node -> new Entry.Command(node.newProposalId(), Bytes.ofText(command)),
                        2_000 * ConsensusScenario.MILLIS);
        advanceMillis(2_000);
    }

    private void recover(ConsensusHost... survivors) {
        SortedMap<NodeId, DurableState> disks = new TreeMap<>();
        List<NodeId> voters = new ArrayList<>();
        for (ConsensusHost host : survivors) {
            host.crash();
            disks.put(host.self(), Objects.requireNonNull(host.disk()));
            voters.add(host.self());
        }
        ForcedRecovery.recover(disks, voters, List.of(), new SplittableRandom(2))
                .forEach((node, state) -> cluster.host(node).replaceDisk(state));
        for (ConsensusHost host : survivors) {
            host.start();
        }
    }

    @Test
    void survivorsContinueAndReturningNodesAdoptTheRecoveredLog() {
        cluster.configureNetwork(0, ConsensusScenario.MILLIS, 2 * ConsensusScenario.MILLIS);
        cluster.hosts().forEach(ConsensusHost::start);
        advanceMillis(4_000);
        propose(1, "before");
        List<ConsensusHost> lostHosts = cluster.hosts().subList(2, 5);
        lostHosts.forEach(ConsensusHost::crash);
        propose(1, "too-few");
        assertThat(cluster.host(1).stateMachine().appliedCommands()).isEqualTo("2 before\n");

        recover(cluster.host(1), cluster.host(2));
        advanceMillis(4_000);
        propose(2, "after");
        lostHosts.forEach(ConsensusHost::start);
        advanceMillis(6_000);
        propose(5, "together");
        advanceMillis(4_000);

        String lines = cluster.host(1).stateMachine().appliedCommands();
        assertThat(lines).startsWith("2 before\n").contains("after").endsWith("together\n");
        for (ConsensusHost host : cluster.hosts()) {
            LogNode node = Objects.requireNonNull(host.node());
            assertThat(host.stateMachine().appliedCommands()).isEqualTo(lines);
            assertThat(node.generation().number()).isEqualTo(2);
            assertThat(node.voters().nodes())
                    .containsExactlyElementsOf(cluster.members.subList(0, 2));
        }
        assertThat(checker.events()).contains(LogEvent.GENERATION_ADOPTED);
    }
}
