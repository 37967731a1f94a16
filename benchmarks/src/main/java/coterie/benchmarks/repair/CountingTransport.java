package coterie.benchmarks.repair;

import coterie.replication.testkit.Frames;
import coterie.replication.testkit.Network;
import coterie.replication.transport.message.Gossip;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.storage.testkit.VirtualTime;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Delivers messages as the frames that real nodes exchange, and counts them. Gossip is delivered
 * but not counted, because it is independent of repair.
 */
final class CountingTransport {

    private static final long DELAY_NANOS = 100_000;

    private final Network network;
    private final Map<RepairMessageKind, Long> messages = new EnumMap<>(RepairMessageKind.class);
    private final Map<RepairMessageKind, Long> bytes = new EnumMap<>(RepairMessageKind.class);

    CountingTransport(VirtualTime time) {
        this.network = new Network(time, DELAY_NANOS);
    }

    void reset() {
        messages.clear();
        bytes.clear();
    }

    /** Encodes and counts a message, and decodes it on delivery. */
    void send(Message message, Consumer<Message> receiver) {
        byte[] payload = Frames.encode(message);
        if (!(message instanceof Gossip)) {
            RepairMessageKind kind = kindOf(message);
            messages.merge(kind, 1L, Long::sum);
            bytes.merge(kind, (long) Frames.HEADER_BYTES + payload.length, Long::sum);
        }
        network.deliver(() -> receiver.accept(Frames.decode(payload)));
    }

    private static RepairMessageKind kindOf(Message message) {
        return switch (message) {
            case RepairRequest.TreeNode _,
                    RepairReply.TreeDigests _,
                    RepairRequest.Segments _,
                    RepairReply.SegmentDigests _,
                    RepairRequest.RehashLeaves _,
                    RepairReply.Rehashed _ ->
                    RepairMessageKind.TREES;
            case RepairRequest.LeafVersions _, RepairReply.Versions _ -> RepairMessageKind.VERSIONS;
            case PeerRequest.Read _,
                    PeerReply.ReadReply _,
                    WriteRequest.Replicate _,
                    WriteRequest.ReplicateDelta _,
                    WriteRequest.ReplicatePatch _,
                    PeerReply.Stored _ ->
                    RepairMessageKind.OBJECTS;
            default ->
                    throw new IllegalStateException("unexpected message during repair: " + message);
        };
    }

    long messages() {
        return sum(messages);
    }

    long bytes() {
        return sum(bytes);
    }

    long bytes(RepairMessageKind kind) {
        return bytes.getOrDefault(kind, 0L);
    }

    private static long sum(Map<RepairMessageKind, Long> counts) {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }
}
