package coterie.replication;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.member.DurableState;
import coterie.replication.membership.BootstrapSnapshot;
import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.MetadataLogListener;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.paxos.DurableStateCodec;
import coterie.replication.shard.NodeSettings;
import coterie.replication.shard.ShardParts;
import coterie.replication.strong.rollback.RollbackInputs;
import coterie.replication.strong.rollback.RunHistory;
import coterie.replication.testkit.FakeEnvironment;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.replication.transport.message.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.storage.StorageEngine;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.StorageSettings;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * A voter that hears that its directory was put back, and whose disk is slow to take what follows.
 */
class NewAcceptorTest {

    private static final NodeId SELF = new NodeId("n1");
    private static final long OLD_ACCEPTOR = 7;

    private final VirtualTime time = new VirtualTime();
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Long> told = new ArrayList<>();
    private final List<Runnable> unsaved = new ArrayList<>();
    private byte[] metadataLog = {};

    private void send(Message message) {
        if (message instanceof WitnessRequest remember && remember.life() != 0) {
            told.add(remember.life());
        }
    }

    private static final class NoListener implements MetadataLogListener {

        @Override
        public void agreed(ClusterMetadata state) {}

        @Override
        public void happened(Enum<?> event) {}

        @Override
        public void notUnderstood(String why) {}
    }

    private Node node() {
        Ring ring = Ring.initial(List.of(Member.of(SELF), member("n2"), member("n3")), 8);
        FakeEnvironment world = new FakeEnvironment(time, random, (_, message) -> send(message));
        MetadataLog part =
                new MetadataLog(
                        SELF,
                        DurableState.fresh(
                                BootstrapSnapshot.snapshot(ClusterMetadata.initial(ring), 3),
                                OLD_ACCEPTOR),
                        (state, durable) ->
                                unsaved.add(() -> {
                                    metadataLog = state;
                                    durable.run();
                                }),
                        world,
                        new NoListener());
        StorageEngine engine =
                world.open(
                                new SimulatedDisk(),
                                ring.partitioner(),
                                StorageSettings.defaults(1),
                                VirtualTime.MILLI,
                                random)
                        .engine();
        return new Node(
                SELF,
                ClusterMetadata.initial(ring),
                NodeSettings.DEFAULT,
                List.of(new ShardParts(world, world, engine, _ -> {})),
                part,
                new RollbackInputs(99, RunHistory.NONE, 1, (_, durable) -> time.later(0, durable)));
    }

    private static Member member(String name) {
        return Member.of(new NodeId(name));
    }

    private void saveAll() {
        while (!unsaved.isEmpty()) {
            unsaved.removeFirst().run();
            time.pass(100);
        }
    }

    @Test
    void theOthersHearOfItsNewLifeOnceItsNewAcceptorIsOnDisk() throws MalformedException {
        Node node = node();
        node.start();
        time.pass(100);
        node.peerListener().received(new NodeId("n2"), new WitnessReply(Epoch.FIRST, 5, 1, 0, 0));
        time.pass(1_000);
        assertThat(told).isEmpty();

        saveAll();

        DurableState saved = (DurableState) DurableStateCodec.decode(metadataLog);
        assertThat(saved.incarnation()).isNotEqualTo(OLD_ACCEPTOR);
        assertThat(told).contains(99L);
    }
}
