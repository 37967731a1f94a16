package coterie.simulator.cluster;

import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.message.NodeMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.RingReport;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.consensus.LogSlot;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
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

    /** Returns the message to send, or null if it is dropped and its reply is faked. */
    @Nullable Message alterOutgoing(NodeId to, Message message) {
        return switch (message) {
            case RingReport report when fault == PlantedFault.CLAIMS_EPOCH ->
                    new RingReport(
                            report.reportNumber(), withEpoch(newestEpoch(), report.transfers()));
            case RingReport report when fault == PlantedFault.CLAIMS_COPIES ->
                    new RingReport(
                            report.reportNumber(),
                            statusWithRemaining(
                                    report.epoch(),
                                    0,
                                    report.transfers().handoversLeft(),
                                    report.transfers().dropsLeft()));
            case RingReport report
                    when fault == PlantedFault.IGNORES_LEASE && isUnresponsive(to) -> {
                fakeReply(
                        to,
                        new LeaseGrant(
                                report.reportNumber(),
                                true,
                                Epoch.FIRST,
                                LogSlot.FIRST,
                                TransferStatus.idle(report.epoch())));
                yield report;
            }
            case WriteRequest.Replicate replicate
                    when fault == PlantedFault.WRITES_TO_ONE_RING
                            && replicate.hintFor() == null
                            && isOutsideReadRing(to, replicate.key()) -> {
                fakeReply(to, new PeerReply.Stored(replicate.id(), replicate.epoch()));
                yield null;
            }
            case PeerRequest<?> _, PeerReply _, NodeMessage _ -> message;
        };
    }

    private void fakeReply(NodeId from, Message message) {
        cluster.scheduler()
                .after(
                        1_000,
                        process.self() + " receives a faked reply",
                        () -> process.deliver(from, message));
    }

    private Epoch newestEpoch() {
        return cluster.metadataChecker().latestMetadata().membership().epoch();
    }

    private static TransferStatus withEpoch(Epoch epoch, TransferStatus status) {
        return statusWithRemaining(
                epoch, status.fetchesLeft(), status.handoversLeft(), status.dropsLeft());
    }

    private static TransferStatus statusWithRemaining(
            Epoch epoch, int fetches, int handovers, int drops) {
        return new TransferStatus(epoch, fetches, handovers, drops, 0, 0, List.of());
    }

    private boolean isOutsideReadRing(NodeId node, Key key) {
        Topology topology = process.node().topology();
        PartitionId partition = cluster.partitioner().of(key);
        return topology.isChanging()
                && !topology.readRing()
                        .preferenceList(partition, StoredRecord.MAX_REPLICA_COUNT)
                        .isPrimary(node);
    }

    /** Returns the message that the node receives. */
    Message alterIncoming(NodeId from, Message message) {
        if (fault == PlantedFault.PASSES_THE_SILENT
                && message instanceof RingReport report
                && from.equals(process.self())) {
            for (NodeId member : process.node().metadata().membership().states().keySet()) {
                if (isUnresponsive(member)) {
                    process.deliver(
                            member,
                            new RingReport(
                                    report.reportNumber(),
                                    statusWithRemaining(report.epoch(), 1, 1, 1)));
                }
            }
        }
        return fault == PlantedFault.SKIPS_DRAIN && message instanceof LeaseGrant grant
                ? new LeaseGrant(
                        grant.reportNumber(),
                        grant.isGranted(),
                        process.node().adoptedEpoch(),
                        grant.nextSlot(),
                        grant.transfers())
                : message;
    }

    private boolean isUnresponsive(NodeId member) {
        SimulatedProcess peer = cluster.machine(member).process();
        return peer == null
                || peer.stalledUntilNanos() > cluster.scheduler().now()
                || cluster.network().isBlocked(member, process.self());
    }

    /** Called when the process starts to use new cluster metadata. */
    void onMetadata(ClusterMetadata state) {
        Topology topology = state.membership().topology();
        Ring nextRing = topology.extraWriteRing();
        if (fault == PlantedFault.DROPS_TOO_EARLY && nextRing != null) {
            for (Key key : cluster.scenario().keys()) {
                PartitionId partition = cluster.partitioner().of(key);
                RecordLookup lookup = process.machine().durableRecord(key);
                boolean staysPrimary =
                        nextRing.preferenceList(partition, StoredRecord.MAX_REPLICA_COUNT)
                                .isPrimary(process.self());
                if (!staysPrimary && lookup instanceof RecordLookup.Found(StoredRecord record)) {
                    int shard = process.machine().disks().shardOf(key);
                    DropRecord drop = new DropRecord(ExpectedVersion.of(key, record));
                    process.shards().get(shard).engine().update(key, drop, _ -> {});
                }
            }
        }
    }
}
