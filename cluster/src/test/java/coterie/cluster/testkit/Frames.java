package coterie.cluster.testkit;

import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/** Converts messages to and from the bytes that real nodes exchange. */
public final class Frames {

    /** The length that precedes each message on a connection. */
    public static final int HEADER_BYTES = 4;

    private Frames() {}

    public static byte[] encode(Message message) {
        Output out = new Output();
        MessageCodec.encode(message, out);
        return out.toBytes();
    }

    /** Decodes what {@link #encode} returned. */
    public static Message decode(byte[] bytes) {
        try {
            return ((MessageCodec.KnownMessage) MessageCodec.decode(bytes, 0, bytes.length))
                    .message();
        } catch (MalformedException e) {
            throw new IllegalStateException(e);
        }
    }
}
