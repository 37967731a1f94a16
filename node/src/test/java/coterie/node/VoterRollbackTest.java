package coterie.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.message.Message;
import coterie.cluster.paxos.DurableStateCodec;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.cluster.testkit.NoOpListener;
import coterie.cluster.testkit.TestMetadata;
import coterie.consensus.member.DurableState;
import coterie.features.strong.replica.RegisterDigests;
import coterie.node.testkit.TestNodes;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.storage.StorageEngine;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests a voter that learns that its data directory was rolled back, while its disk is slow to save
 * the new Paxos acceptor state.
 */
class VoterRollbackTest {

    private static final NodeId SELF = new NodeId("n1");
    private static final long OLD_INCARNATION = 7;

    private final VirtualTime time = new VirtualTime();
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Long> announcedRuns = new ArrayList<>();
    private final List<Runnable> pendingSaves = new ArrayList<>();
    private byte[] savedLogState = {};

    private void send(Message message) {
        if (message instanceof WitnessRequest request && request.runId() != 0) {
            announcedRuns.add(request.runId());
        }
    }

    private Node createNode() {
        Ring ring = Ring.initial(List.of(Member.of(SELF), member("n2"), member("n3")), 8);
        FakeEnvironment environment =
                new FakeEnvironment(time, random, (_, message) -> send(message));
        MetadataLog log =
                new MetadataLog(
                        SELF,
                        DurableState.fresh(
                                BootstrapSnapshot.snapshot(TestMetadata.of(ring), 3),
                                OLD_INCARNATION),
                        (state, onDurable) ->
                                pendingSaves.add(() -> {
                                    savedLogState = state;
                                    onDurable.run();
                                }),
                        environment,
                        new NoOpListener());
        StorageEngine engine =
                environment
                        .openShard(
                                new SimulatedDisk(),
                                ring.partitioner(),
                                StorageSettings.defaults(1)
                                        .withRegisterDigester(RegisterDigests.DIGESTER),
                                VirtualTime.MILLI,
                                random)
                        .engine();
        return new Node(
                SELF,
                TestMetadata.of(ring),
                NodeSettings.DEFAULT,
                List.of(new ShardDependencies(environment, environment, engine, _ -> {})),
                log,
                TestNodes.firstRun(99, environment));
    }

    private static Member member(String name) {
        return Member.of(new NodeId(name));
    }

    private void completePendingSaves() {
        while (!pendingSaves.isEmpty()) {
            pendingSaves.removeFirst().run();
            time.advanceMillis(100);
        }
    }

    @Test
    void newRunIsAnnouncedOnlyAfterNewAcceptorIncarnationIsDurable() throws MalformedException {
        Node node = createNode();
        node.start();
        time.advanceMillis(100);
        node.peerListener().onMessage(new NodeId("n2"), new WitnessReply(Epoch.FIRST, 5, 1, 0, 0));
        time.advanceMillis(1_000);
        assertThat(announcedRuns).isEmpty();

        completePendingSaves();

        DurableState saved = (DurableState) DurableStateCodec.decode(savedLogState);
        assertThat(saved.incarnation()).isNotEqualTo(OLD_INCARNATION);
        assertThat(announcedRuns).contains(99L);
    }
}
