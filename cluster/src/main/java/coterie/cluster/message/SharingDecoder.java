package coterie.cluster.message;

import coterie.cluster.message.MessageCodec.Decoded;
import coterie.cluster.message.MessageCodec.KnownMessage;
import coterie.cluster.message.MessageCodec.UnknownReply;
import coterie.ring.Epoch;
import coterie.storage.binary.MalformedException;
import java.lang.ref.WeakReference;
import java.util.Arrays;

/**
 * Decodes the messages of one connection. While a map keeps changing, its replicas often differ,
 * and then send all of it to each reader. Readers of the same state share one decoding.
 */
public final class SharingDecoder {

    /** A smaller map is decoded within about ten microseconds. */
    static final int MIN_BYTES = 8 << 10;

    /** A reply whose content can serve several requests. */
    public interface Shareable extends PeerReply {

        boolean isWorthSharing();

        /** The same reply to another request. */
        PeerReply inReplyTo(long requestId, Epoch current);
    }

    private static final class Last {
        final byte[] message;
        final Shareable reply;

        Last(byte[] message, Shareable reply) {
            this.message = message;
            this.reply = reply;
        }
    }

    private final MessageCodec codec;

    /** Weak, because no request accounts for this memory. */
    private WeakReference<Last> last = new WeakReference<>(null);

    public SharingDecoder(MessageCodec codec) {
        this.codec = codec;
    }

    /** Like {@link MessageCodec#decode}. */
    public Decoded decode(byte[] bytes, int offset, int length) throws MalformedException {
        if (length < MIN_BYTES) {
            return codec.decode(bytes, offset, length);
        }
        Last known = last.get();
        int header = MessageCodec.HEADER_BYTES;
        if (known != null
                && bytes[offset] == known.message[0]
                && Arrays.equals(
                        bytes,
                        offset + header,
                        offset + length,
                        known.message,
                        header,
                        known.message.length)
                && MessageCodec.decodeHeader(bytes, offset)
                        instanceof UnknownReply(long id, Epoch epoch)) {
            return new KnownMessage(known.reply.inReplyTo(id, epoch));
        }
        Decoded decoded = codec.decode(bytes, offset, length);
        if (decoded instanceof KnownMessage(Shareable reply) && reply.isWorthSharing()) {
            last =
                    new WeakReference<>(
                            new Last(Arrays.copyOfRange(bytes, offset, offset + length), reply));
        }
        return decoded;
    }
}
