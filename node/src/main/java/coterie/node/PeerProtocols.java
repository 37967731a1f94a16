package coterie.node;

import coterie.cluster.message.MessageCodec;
import coterie.features.feed.FeedPeerRequest;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.ListRegisters;
import coterie.features.scan.ReadRange;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.report.ReportRequest;
import coterie.replication.repair.AcceptLoss;
import coterie.replication.repair.IsCopied;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.replication.rollback.RollbackMessage;

/**
 * The protocols that a node speaks with its peers. Each declares its messages in its own package.
 */
public final class PeerProtocols {

    public static final MessageCodec CODEC =
            new MessageCodec(
                    ReplicaRead.messages(),
                    WriteRequest.messages(),
                    RepairRequest.messages(),
                    IsCopied.messages(),
                    AcceptLoss.messages(),
                    RollbackMessage.messages(),
                    RegisterRequest.messages(),
                    ReadRange.messages(),
                    ListPartitions.messages(),
                    ListRegisters.messages(),
                    FeedPeerRequest.messages(),
                    ReportRequest.messages());

    private PeerProtocols() {}
}
