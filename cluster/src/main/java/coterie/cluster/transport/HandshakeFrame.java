package coterie.cluster.transport;

import coterie.cluster.transport.status.RejectionReason;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import io.vertx.core.buffer.Buffer;

/**
 * The header of every handshake frame, in all protocol versions: a magic number, a kind and a
 * version.
 *
 * @param kind one of the constants below, or one that this version does not know
 * @param version the sender's version in a hello or a request, and the negotiated one in a welcome
 *     or a response
 */
record HandshakeFrame(int kind, ProtocolVersion version) {

    static final int HELLO = 1;
    static final int WELCOME = 2;
    static final int REJECTION = 3;
    static final int REQUEST = 4;
    static final int RESPONSE = 5;

    static final int HEADER_BYTES = 9;

    private static final int MAGIC = 0x436F7465; // "Cote"

    /** The longest detail of a rejection. */
    private static final int MAX_DETAIL_LENGTH = 500;

    static Output writeHeader(int kind, ProtocolVersion version) {
        Output out = new Output();
        out.u32(MAGIC);
        out.u8(kind);
        out.u16(version.major());
        out.u16(version.minor());
        return out;
    }

    /** Whether the bytes start with the magic number, which no message does. */
    static boolean isHandshake(byte[] bytes, int offset, int length) {
        return length >= Integer.BYTES
                && bytes[offset] == (byte) (MAGIC >>> 24)
                && bytes[offset + 1] == (byte) (MAGIC >>> 16)
                && bytes[offset + 2] == (byte) (MAGIC >>> 8)
                && bytes[offset + 3] == (byte) MAGIC;
    }

    /** Reads a frame's header. */
    static HandshakeFrame read(Input in) throws MalformedException {
        if (in.u32() != MAGIC) {
            throw new MalformedException(
                    "the frame does not start with the protocol's magic number");
        }
        return new HandshakeFrame(in.u8(), new ProtocolVersion(in.u16(), in.u16()));
    }

    /** The frame with which either side rejects the connection. */
    static Buffer rejection(RejectionReason reason, String detail) {
        Output out = writeHeader(REJECTION, ProtocolVersion.CURRENT);
        out.u8(reason.code());
        out.text(detail.substring(0, Math.min(detail.length(), MAX_DETAIL_LENGTH)));
        return framed(out);
    }

    /** Reads the body of a rejection frame, after its header. */
    static Handshake.RejectedByPeer readRejection(Input in) throws MalformedException {
        return new Handshake.RejectedByPeer(RejectionReason.of(in.u8()), in.text());
    }

    /** Returns the output with a length prefix. */
    static Buffer framed(Output out) {
        return framed(out.array(), out.size());
    }

    /** Returns the first {@code length} bytes with a length prefix. */
    static Buffer framed(byte[] bytes, int length) {
        return Buffer.buffer(FrameReader.HEADER_BYTES + length)
                .appendInt(length)
                .appendBytes(bytes, 0, length);
    }
}
