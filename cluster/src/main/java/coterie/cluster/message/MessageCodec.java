package coterie.cluster.message;

import coterie.cluster.message.MessageTable.Decoder;
import coterie.cluster.message.MessageTable.Row;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes a message as its kind, id, epoch and body. {@code cluster/WIRE-FORMAT.md} has
 * the layout.
 *
 * <p>A newer version may add kinds, and may append fields to any message, which this version
 * ignores. Kinds below {@link #FIRST_REPLY_KIND} are requests and the others are replies, so an
 * older node can respond even to a request that it does not know.
 */
public final class MessageCodec {

    /** The kinds from here to 255 are replies. */
    public static final int FIRST_REPLY_KIND = 0x80;

    private final @Nullable Decoder<?>[] decodersByKind = new Decoder<?>[1 << Byte.SIZE];
    private final IdentityHashMap<Class<?>, Row<?>> rowsByType =
            new IdentityHashMap<>(decodersByKind.length);

    /** Creates a codec for this package's messages and those of the given protocols. */
    public MessageCodec(MessageTable... protocols) {
        MessageTable.CLUSTER.rows().forEach(this::add);
        for (MessageTable protocol : protocols) {
            protocol.rows().forEach(this::add);
        }
    }

    private void add(Row<?> row) {
        if (rowsByType.put(row.type(), row) != null) {
            throw new IllegalArgumentException("duplicate message " + row.type());
        }
        addDecoder(row.kind(), row.decoder());
        if (row.extension() != null) {
            addDecoder(row.extension().kind(), row.extension().decoder());
        }
    }

    private void addDecoder(int kind, Decoder<?> decoder) {
        if (decodersByKind[kind] != null) {
            throw new IllegalArgumentException(
                    "duplicate message kind 0x" + Integer.toHexString(kind));
        }
        decodersByKind[kind] = decoder;
    }

    /** The rows of all messages, in no particular order. */
    public List<Row<?>> rows() {
        return List.copyOf(rowsByType.values());
    }

    /** The result of decoding a frame. */
    public sealed interface Decoded {}

    /** A message that this version knows. */
    public record KnownMessage(Message message) implements Decoded {}

    /**
     * A request of a kind that only newer versions know. The receiver must reject it, so that its
     * sender need not wait.
     */
    public record UnknownRequest(long id, Epoch epoch) implements Decoded {}

    /**
     * A reply of a kind, or with an outcome, that only newer versions know. Its request will time
     * out.
     */
    public record UnknownReply(long id, Epoch epoch) implements Decoded {}

    /** The kind, the id and the epoch. */
    public static final int HEADER_BYTES = 1 + 2 * Long.BYTES;

    /** Decodes only a message's header, as if its kind were unknown. */
    public static Decoded decodeHeader(byte[] bytes, int offset) throws MalformedException {
        Input in = new Input(bytes, offset, HEADER_BYTES);
        try {
            return in.u8() < FIRST_REPLY_KIND
                    ? new UnknownRequest(in.u64(), new Epoch(in.u64()))
                    : new UnknownReply(in.u64(), new Epoch(in.u64()));
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    /** Appends the message's bytes. */
    public void encode(Message message, Output out) {
        Row<?> row = rowsByType.get(message.getClass());
        if (row == null) {
            throw new IllegalArgumentException("no message kind for " + message.getClass());
        }
        out.u8(row.kindOf(message));
        out.u64(message.id());
        out.u64(message.epoch().value());
        message.encode(out);
    }

    /**
     * Decodes a message, and ignores any bytes after its known fields.
     *
     * @param bytes contains the message; the array is not retained
     * @throws MalformedException if the bytes are not a valid message
     */
    public Decoded decode(byte[] bytes, int offset, int length) throws MalformedException {
        Input in = new Input(bytes, offset, length);
        try {
            int kind = in.u8();
            long id = in.u64();
            Epoch epoch = new Epoch(in.u64());
            Decoder<?> decoder = decodersByKind[kind];
            Message message = decoder == null ? null : decoder.decode(id, epoch, in);
            if (message != null) {
                return new KnownMessage(message);
            }
            return kind < FIRST_REPLY_KIND
                    ? new UnknownRequest(id, epoch)
                    : new UnknownReply(id, epoch);
        } catch (IllegalArgumentException e) {
            // Constructors validate their arguments.
            // Here a violation means a malformed frame, not a bug.
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    public byte[] toBytes(Message message) {
        Output out = new Output();
        encode(message, out);
        return out.toBytes();
    }

    /** Decodes what {@link #toBytes} has returned in this process. */
    public Message fromBytes(byte[] bytes) {
        try {
            return ((KnownMessage) decode(bytes, 0, bytes.length)).message();
        } catch (MalformedException e) {
            throw new IllegalStateException("an encoded message cannot be decoded", e);
        }
    }
}
