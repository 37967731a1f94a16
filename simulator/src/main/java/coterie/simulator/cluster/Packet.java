package coterie.simulator.cluster;

import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.MessageCodec;
import coterie.storage.binary.MalformedException;
import org.jspecify.annotations.Nullable;

/** An encoded message. */
@SuppressWarnings("ArrayRecordComponent") // on its way, compared by nobody
record Packet(String name, byte[] bytes, @Nullable Message unencoded) {
    MessageCodec.Decoded decode() throws MalformedException {
        return unencoded == null
                ? MessageCodec.decode(bytes, 0, bytes.length)
                : new MessageCodec.KnownMessage(unencoded);
    }
}
