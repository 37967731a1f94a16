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
    private final Map<RepairTraffic, Long> messages = new EnumMap<>(RepairTraffic.class);
    private final Map<RepairTraffic, Long> bytes = new EnumMap<>(RepairTraffic.class);

    CountingTransport(VirtualTime time) {
        this.network = new Network(time, DELAY_NANOS);
    }

    /** Forgets what it has counted. */
    void reset() {
        messages.clear();
        bytes.clear();
    }

    /** Encodes a message now, and decodes it where it arrives. */
    void carry(Message message, Consumer<Message> receiver) {
        byte[] payload = Frames.encode(message);
        if (!(message instanceof Gossip)) {
            RepairTraffic traffic = trafficOf(message);
            messages.merge(traffic, 1L, Long::sum);
            bytes.merge(traffic, (long) Frames.HEADER_BYTES + payload.length, Long::sum);
        }
        network.deliver(() -> receiver.accept(Frames.decode(payload)));
    }

    private static RepairTraffic trafficOf(Message message) {
        return switch (message) {
            case RepairRequest.TreeNode _,
                    RepairReply.TreeDigests _,
                    RepairRequest.RehashLeaves _,
                    RepairReply.Rehashed _ ->
                    RepairTraffic.TREES;
            case RepairRequest.LeafVersions _, RepairReply.Versions _ -> RepairTraffic.VERSIONS;
            case PeerRequest.Read _,
                    PeerReply.ReadReply _,
                    WriteRequest.Replicate _,
                    WriteRequest.ReplicateDelta _,
                    PeerReply.Stored _ ->
                    RepairTraffic.OBJECTS;
            default -> throw new IllegalStateException("no part of an exchange: " + message);
        };
    }

    long messages() {
        return sum(messages);
    }

    long bytes() {
        return sum(bytes);
    }

    long bytes(RepairTraffic traffic) {
        return bytes.getOrDefault(traffic, 0L);
    }

    private static long sum(Map<RepairTraffic, Long> counts) {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }
}
