package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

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
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.replication.testkit.TransactionWorkload;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.ring.Target;
import coterie.storage.codec.KeyCodec;
import coterie.storage.table.ShardTable;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Rare but correct behaviour of a cluster, which the simulator's checkers must accept. */
class FalseAlarmTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final Command LEAVE = new Command.Begin(new RingChange.Leave(N3, true), null);
    private static final Entry FIRST_ENTRY =
            new Entry.Command(
                    new ProposalId(N1, 1, LogSlot.ZERO), Bytes.copyOf(MetadataCodec.encode(LEAVE)));

    private final TracedScheduler schedule = new TracedScheduler(new TraceHash((_, _, _) -> {}));
    private final SimulatedCluster cluster =
            new SimulatedCluster(
                    Scenario.ofPlot(2, 0, 0, PlantedFault.NONE),
                    schedule,
                    new SplittableRandom(2),
                    NodeObserver.SILENT);
    private final MetadataLogChecker chronicle = cluster.chronicle();
    private final ClusterMetadata afterFirstEntry = chronicle.latest().apply(LEAVE).state();
    private final StateDisk disk = cluster.machine(N1).metadataLog();
    private final DurableState initial = cluster.logs().read(disk.found());
    private final DurableState withEntry =
            initial.with(new StateWrite.Chosen(LogSlot.FIRST, FIRST_ENTRY));

    private void saveSnapshotOfFirstSlot() {
        Bytes state = Bytes.copyOf(MetadataCodec.encode(afterFirstEntry));
        Snapshot snapshot =
                new Snapshot(Generation.FIRST, LogSlot.FIRST, chronicle.voters(), List.of(), state);
        chronicle.saved(N3, DurableState.fresh(snapshot, 3));
    }

    private void assertFirstEntryIsAccepted() {
        assertThat(cluster.findings().violations()).isEmpty();
        assertThat(chronicle.latest().membership().epoch()).isEqualTo(Epoch.FIRST.next());
    }

    @Test
    void aNodeMayStartWithAnEntryWhoseSaveWasNeverReported() {
        disk.begin(cluster.logs().encode(withEntry));
        disk.end();

        cluster.machine(N1).start();

        assertFirstEntryIsAccepted();
    }

    @Test
    void aListenerOfAnEpochMayStartANodeThatHasItsSlot() {
        chronicle.onEpoch(_ -> saveSnapshotOfFirstSlot());

        chronicle.saved(N1, withEntry);

        assertFirstEntryIsAccepted();
    }

    @Test
    void aSnapshotMayCoverASlotOfWhichOtherDisksHaveOnlyVotes() {
        Ballot ballot = new Ballot(1, N1);
        AcceptorState voted =
                new AcceptorState(ballot, new Vote(LogSlot.FIRST, ballot, FIRST_ENTRY));
        chronicle.saved(N1, initial.with(new StateWrite.Voted(voted)));
        chronicle.saved(N2, initial.with(new StateWrite.Voted(voted)));

        saveSnapshotOfFirstSlot();

        assertFirstEntryIsAccepted();
    }

    @Test
    void whatOnlyADepartingNodeHeldMayBeLost() {
        QuorumReceipt evidence = new QuorumReceipt(List.of(Target.primary(N3)), 1, N3, Epoch.FIRST);
        RequestedQuorum sloppy = new RequestedQuorum(1, null, Quorum.Kind.SLOPPY, 1, 1);
        assertThat(sloppy.lasts(evidence, cluster.topology())).isTrue();

        cluster.machine(N3).giveUp();

        assertThat(sloppy.lasts(evidence, afterFirstEntry.membership().topology())).isFalse();
        assertThat(cluster.machine(N3).hasLostSince(0)).isTrue();
    }

    @Test
    void aCorruptKeyThatAPartitionKeepsFromItsRepairIsNotLost() {
        cluster.machines().forEach(Machine::start);
        StrongPlot plot = new StrongPlot(cluster);
        plot.start();
        schedule.time().pass(15_000);
        Key key = TransactionWorkload.KEYS.getFirst();
        Machine victim = cluster.machine(cluster.primaries(key, 3).getFirst());
        cluster.heals();
        victim.stop(0, () -> {});
        schedule.time().pass(1_000);
        byte[] row = KeyCodec.recordKey(cluster.partitioner().of(key), key);
        victim.disks().disk(victim.disks().shardOf(key)).corrupt(ShardTable.CELLS, row);
        cluster.network().isolated().add(victim.id());
        victim.start();
        victim.process().node().repair().startRound(_ -> {});

        schedule.time().pass(60_000);

        assertThat(victim.process().node().strongKeys().strongStatus().unrepairedKeys())
                .isPositive();
        assertThat(plot.hasAcceptedLoss()).isFalse();
    }
}
