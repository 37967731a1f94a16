package coterie.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.node.testkit.ScriptedCluster;
import coterie.node.testkit.TestNodes;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.testkit.VirtualTime;
import org.junit.jupiter.api.Test;

/** Removed nodes must not respond to each other, or they could form quorums of their own. */
class RemovalGuardTest {

    private static final NodeId PEER = new NodeId("n2");

    private final ScriptedCluster cluster = new ScriptedCluster(2, 1);
    private final VirtualTime time = new VirtualTime();
    private final FakeHost host = new FakeHost();

    private static final class FakeHost implements RemovalGuard.Host {
        boolean isServing = true;
        boolean isRemovalStored;

        @Override
        public boolean isServing() {
            return isServing;
        }

        @Override
        public void stopServing(String reason) {
            isServing = false;
        }

        @Override
        public void storeRemoval() {
            isRemovalStored = true;
        }

        @Override
        public void onMissedPurge() {}

        @Override
        public boolean isRemovalStored() {
            return isRemovalStored;
        }

        @Override
        public void exit(boolean isGraceful, String reason) {}
    }

    private RemovalGuard startGuard() {
        Node node = cluster.node("n1");
        FakeEnvironment environment = new FakeEnvironment(time);
        MetadataLog log = TestNodes.log(node.self(), node.metadata(), environment);
        ShardDependencies shard =
                new ShardDependencies(environment, environment, cluster.engine("n1"), _ -> {});
        RemovalGuard guard =
                new RemovalGuard(
                        node,
                        new DirectoryId(1, true),
                        log,
                        shard,
                        host,
                        RemovalGuard.EXIT_DELAY_NANOS);
        host.isServing = true;
        guard.start();
        return guard;
    }

    private void assertResponds(RemovalGuard guard, boolean isExpected) {
        long id = Long.MAX_VALUE;
        cluster.clearSentMessages();
        guard.onMessage(PEER, new PeerRequest.Probe(id, Epoch.FIRST, PartitionId.of(0)));
        cluster.advanceMillis(10);

        assertThat(cluster.sentBy("n1", PeerReply.class))
                .filteredOn(reply -> reply.id() == id)
                .hasSize(isExpected ? 1 : 0);
        assertThat(host.isServing).isEqualTo(isExpected);
    }

    @Test
    void aRemovedNodeServesNeitherPeersNorClientsEvenAfterARestart() {
        RemovalGuard guard = startGuard();
        assertResponds(guard, true);

        guard.onRejectedAsFormerMember(PEER, "n1 was removed");
        time.advanceMillis(1);

        assertResponds(guard, false);
        assertResponds(startGuard(), false);
    }

    @Test
    void aReplacedDirectoryServesNeitherPeersNorClientsEvenAfterARestart() {
        RemovalGuard guard = startGuard();
        assertResponds(guard, true);
        guard.onRejectedAsReplaced(PEER);
        time.advanceMillis(1);
        assertResponds(guard, false);
        assertResponds(startGuard(), false);
    }

    @Test
    void aDirectoryThatItsOwnMetadataCallsReplacedNeverServes() {
        NodeId self = cluster.node("n1").self();
        assertThat(startGuard().isRegistrationPending()).isTrue();
        cluster.applyMetadata(new Command.SetDirectory(self, 1, 0, 0));
        assertThat(startGuard().isRegistrationPending()).isFalse();
        cluster.applyMetadata(new Command.SetDirectory(self, 2, 1, 0));
        assertResponds(startGuard(), false);
    }
}
