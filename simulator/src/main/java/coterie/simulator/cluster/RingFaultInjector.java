package coterie.simulator.cluster;

import coterie.consensus.LogSlot;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.transport.message.ConsensusMessage;
import coterie.replication.transport.message.Gossip;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RingReport;
import coterie.replication.transport.message.RollbackMessage.PositionReport;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.replication.transport.message.RollbackMessage.WitnessRequest;
import coterie.replication.transport.message.TransferStatus;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.storage.DropRecord;
import coterie.storage.ExpectedVersion;
import coterie.storage.RecordLookup;
import coterie.storage.StoredRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Injects the scenario's {@link PlantedFault} into a process's handling of ring changes. */
final class RingFaultInjector {

    private final SimulatedCluster cluster;
    private final SimulatedProcess process;
    private final PlantedFault fault;

    RingFaultInjector(SimulatedCluster cluster, SimulatedProcess process) {
        this.cluster = cluster;
        this.process = process;
        this.fault = cluster.scenario().fault();
    }

    /** What is sent in place of the message, or null if nothing is, and its answer only made up. */
    @Nullable Message outgoing(NodeId to, Message message) {
        return switch (message) {
            case RingReport report when fault == PlantedFault.CLAIMS_EPOCH ->
                    new RingReport(report.number(), at(newestEpoch(), report.transfers()));
            case RingReport report when fault == PlantedFault.CLAIMS_COPIES ->
                    new RingReport(
                            report.number(),
                            left(
                                    report.epoch(),
                                    0,
                                    report.transfers().handoversLeft(),
                                    report.transfers().dropsLeft()));
            case RingReport report when fault == PlantedFault.IGNORES_LEASE && isSilent(to) -> {
                pretend(
                        to,
                        new LeaseGrant(
                                report.number(),
                                true,
                                Epoch.FIRST,
                                LogSlot.FIRST,
                                TransferStatus.idle(report.epoch())));
                yield report;
            }
            case WriteRequest.Replicate replicate
                    when fault == PlantedFault.WRITES_TO_ONE_RING
                            && replicate.hintFor() == null
                            && isOfOtherRingAlone(to, replicate.key()) -> {
                pretend(to, new PeerReply.Stored(replicate.id(), replicate.epoch()));
                yield null;
            }
            case RingReport _,
                    LeaseGrant _,
                    PositionReport _,
                    WitnessRequest _,
                    WitnessReply _,
                    PeerRequest<?> _,
                    PeerReply _,
                    Gossip _,
                    ConsensusMessage _ ->
                    message;
        };
    }

    private void pretend(NodeId from, Message message) {
        cluster.schedule()
                .after(1_000, process.self() + " pretends", () -> process.hear(from, message));
    }

    private Epoch newestEpoch() {
        return cluster.chronicle().latest().membership().epoch();
    }

    private static TransferStatus at(Epoch epoch, TransferStatus status) {
        return left(epoch, status.fetchesLeft(), status.handoversLeft(), status.dropsLeft());
    }

    private static TransferStatus left(Epoch epoch, int fetches, int handovers, int drops) {
        return new TransferStatus(epoch, fetches, handovers, drops, 0, 0, List.of());
    }

    private boolean isOfOtherRingAlone(NodeId node, Key key) {
        Topology topology = process.node().topology();
        PartitionId partition = cluster.partitioner().of(key);
        return topology.isChanging()
                && !topology.reads()
                        .preferenceList(partition, StoredRecord.MAX_COPIES)
                        .isPrimary(node);
    }

    /** What is heard in place of the message. */
    Message incoming(NodeId from, Message message) {
        if (fault == PlantedFault.PASSES_THE_SILENT
                && message instanceof RingReport report
                && from.equals(process.self())) {
            for (NodeId member : process.node().agreed().membership().states().keySet()) {
                if (isSilent(member)) {
                    process.hear(
                            member, new RingReport(report.number(), left(report.epoch(), 1, 1, 1)));
                }
            }
        }
        return fault == PlantedFault.SKIPS_DRAIN && message instanceof LeaseGrant grant
                ? new LeaseGrant(
                        grant.number(),
                        grant.given(),
                        process.node().adopted(),
                        grant.next(),
                        grant.transfers())
                : message;
    }

    private boolean isSilent(NodeId member) {
        SimulatedProcess there = cluster.machine(member).process();
        return there == null
                || there.stalledUntilNanos() > cluster.schedule().now()
                || cluster.network().isCut(member, process.self());
    }

    /** The process goes by this from now on. */
    void agreed(ClusterMetadata state) {
        Topology topology = state.membership().topology();
        Ring next = topology.also();
        if (fault == PlantedFault.DROPS_TOO_EARLY && next != null) {
            for (Key key : cluster.scenario().keys()) {
                PartitionId partition = cluster.partitioner().of(key);
                RecordLookup held = process.machine().durably(key);
                boolean stays =
                        next.preferenceList(partition, StoredRecord.MAX_COPIES)
                                .isPrimary(process.self());
                if (!stays && held instanceof RecordLookup.Found(StoredRecord record)) {
                    int shard = process.machine().disks().shardOf(key);
                    DropRecord drop = new DropRecord(ExpectedVersion.of(key, record));
                    process.engines().get(shard).engine().update(key, drop, _ -> {});
                }
            }
        }
    }
}
