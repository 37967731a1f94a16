package coterie.simulator.cluster;

import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.node.PeerProtocols;
import coterie.storage.binary.MalformedException;
import org.jspecify.annotations.Nullable;

/**
 * A message in flight. It is encoded in {@code bytes}, unless it has no codec and is carried in
 * {@code unencoded}.
 */
@SuppressWarnings("ArrayRecordComponent") // packets are never compared
record Packet(String name, byte[] bytes, @Nullable Message unencoded) {
    MessageCodec.Decoded decode() throws MalformedException {
        return unencoded == null
                ? PeerProtocols.CODEC.decode(bytes, 0, bytes.length)
                : new MessageCodec.KnownMessage(unencoded);
    }
}
