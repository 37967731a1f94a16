package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MetadataCodec;
import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.Snapshot;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.StateWrite;
import coterie.consensus.paxos.AcceptorState;
import coterie.consensus.paxos.Ballot;
import coterie.consensus.paxos.Vote;
import coterie.node.testkit.TransactionWorkload;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.ring.Target;
import coterie.simulator.check.MetadataLogChecker;
import coterie.simulator.check.TraceHash;
import coterie.simulator.check.TracedScheduler;
import coterie.simulator.run.RequestedQuorum;
import coterie.storage.codec.KeyCodec;
import coterie.storage.scan.ShardTable;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rare but correct behaviour of a cluster, which the simulator's checkers must accept. */
class CheckerFalsePositiveTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final Command LEAVE = new Command.Begin(new RingChange.Leave(N3, true), null);
    private static final Entry FIRST_ENTRY =
            new Entry.Command(
                    new ProposalId(N1, 1, LogSlot.ZERO), Bytes.copyOf(MetadataCodec.encode(LEAVE)));

    private final TracedScheduler scheduler = new TracedScheduler(new TraceHash((_, _, _) -> {}));
    private final SimulatedCluster cluster =
            new SimulatedCluster(
                    Scenario.forScript(2, 0, 0, PlantedFault.NONE),
                    scheduler,
                    new SplittableRandom(2),
                    NodeObserver.NONE);
    private final MetadataLogChecker checker = cluster.metadataChecker();
    private final ClusterMetadata afterFirstEntry = checker.latestMetadata().apply(LEAVE).state();
    private final StateDisk disk = cluster.machine(N1).metadataLogDisk();
    private final DurableState initial = cluster.logProtocol().decode(disk.read());
    private final DurableState withEntry =
            initial.with(new StateWrite.Chosen(LogSlot.FIRST, FIRST_ENTRY));

    private void saveSnapshotOfFirstSlot() {
        Bytes state = Bytes.copyOf(MetadataCodec.encode(afterFirstEntry));
        Snapshot snapshot =
                new Snapshot(Generation.FIRST, LogSlot.FIRST, checker.voters(), List.of(), state);
        checker.onSaved(N3, DurableState.fresh(snapshot, 3));
    }

    private void assertFirstEntryIsAccepted() {
        assertThat(cluster.violations().toList()).isEmpty();
        assertThat(checker.latestMetadata().membership().epoch()).isEqualTo(Epoch.FIRST.next());
    }

    @Test
    void aNodeMayStartWithAnEntryWhoseSaveWasNeverReported() {
        disk.beginSave(cluster.logProtocol().encode(withEntry));
        disk.completeSave();

        cluster.machine(N1).start();

        assertFirstEntryIsAccepted();
    }

    @Test
    void epochListenerMayStartNodeWhoseSnapshotCoversTheNewSlot() {
        checker.addEpochListener(_ -> saveSnapshotOfFirstSlot());

        checker.onSaved(N1, withEntry);

        assertFirstEntryIsAccepted();
    }

    @Test
    void snapshotMayBeSavedBeforeItsLastEntryIsSavedAsChosen() {
        Ballot ballot = new Ballot(1, N1);
        AcceptorState voted =
                new AcceptorState(ballot, new Vote(LogSlot.FIRST, ballot, FIRST_ENTRY));
        checker.onSaved(N1, initial.with(new StateWrite.Voted(voted)));
        checker.onSaved(N2, initial.with(new StateWrite.Voted(voted)));

        saveSnapshotOfFirstSlot();

        assertFirstEntryIsAccepted();
    }

    @Test
    void writeStoredOnlyOnDepartingNodeMayBeLost() {
        QuorumReceipt receipt = new QuorumReceipt(List.of(Target.primary(N3)), 1, N3, Epoch.FIRST);
        RequestedQuorum sloppy = new RequestedQuorum(1, null, Quorum.Kind.SLOPPY, 1, 1);
        assertThat(sloppy.guaranteesDurability(receipt, cluster.topology())).isTrue();

        cluster.machine(N3).declareDead();

        assertThat(sloppy.guaranteesDurability(receipt, afterFirstEntry.membership().topology()))
                .isFalse();
        assertThat(cluster.machine(N3).hasLostDataSince(0)).isTrue();
    }

    @Test
    void contextMayNameAWriteWhoseOnlyDiskWasLostBeforeItsResponseArrived() {
        ClusterTranscript nodes = new ClusterTranscript(3);
        nodes.write("n2", "a", 1, 1);
        nodes.advanceMillis(4);
        nodes.stall("n2", 50);
        nodes.advanceMillis(20);
        nodes.wipe("n1");
        nodes.start("n1");
        nodes.settle();
        nodes.readWithMinContext(nodes.context(), "n2", 3, 2);
        nodes.settle();

        assertThat(nodes.successCount()).isEqualTo(2);
        assertThat(nodes.violations()).isEmpty();
    }

    @Test
    @Tag("ci")
    void corruptKeyOnIsolatedNodeIsNotTreatedAsLost() {
        cluster.machines().forEach(Machine::start);
        StrongKeyWorkload workload = new StrongKeyWorkload(cluster);
        workload.start();
        scheduler.time().advanceMillis(15_000);
        Key key = TransactionWorkload.KEYS.getFirst();
        Machine victim = cluster.machine(cluster.primaries(key, 3).getFirst());
        cluster.beginHealing();
        victim.stopCleanly(false, 0, () -> {});
        scheduler.time().advanceMillis(1_000);
        byte[] row = KeyCodec.recordKey(cluster.partitioner().of(key), key);
        victim.disks().disk(victim.disks().shardOf(key)).corrupt(ShardTable.REGISTERS, row);
        cluster.network().isolated().add(victim.id());
        victim.start();
        victim.process().node().repair().startRound(_ -> {});

        scheduler.time().advanceMillis(60_000);

        assertThat(victim.process().node().strongKeys().strongStatus().unrepairedKeys())
                .isPositive();
        assertThat(workload.hasAcceptedLoss()).isFalse();
    }
}
