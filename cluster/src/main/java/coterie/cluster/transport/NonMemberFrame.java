package coterie.cluster.transport;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import io.vertx.core.buffer.Buffer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the single exchange between a non-member and a member. A request replaces the
 * hello, and a response replaces the welcome. Their payloads are opaque here.
 */
final class NonMemberFrame {

    /** The space reserved in a frame for the header and the payload length. */
    private static final int OVERHEAD_BYTES = 16;

    /** A request replaces the hello, so it must fit within the handshake's frame limit. */
    static final int MAX_REQUEST_BYTES = FrameReader.HANDSHAKE_LIMIT_BYTES - OVERHEAD_BYTES;

    static final int MAX_RESPONSE_BYTES = 8 << 20;

    static final int MAX_RESPONSE_FRAME_BYTES = MAX_RESPONSE_BYTES + OVERHEAD_BYTES;

    private NonMemberFrame() {}

    static Buffer encodeRequest(byte[] request) {
        return framed(HandshakeFrame.REQUEST, ProtocolVersion.CURRENT, request);
    }

    static Buffer encodeResponse(ProtocolVersion version, byte[] response) {
        return framed(HandshakeFrame.RESPONSE, version, response);
    }

    private static Buffer framed(int kind, ProtocolVersion version, byte[] bytes) {
        Output out = HandshakeFrame.writeHeader(kind, version);
        out.varint(bytes.length);
        out.bytes(bytes);
        return HandshakeFrame.framed(out);
    }

    /** Reads the payload of a request or response, after the frame's header. */
    static byte[] readPayload(Input in) throws MalformedException {
        return in.bytes(in.count(1));
    }

    /** A response or a rejection. */
    record Reply(@Nullable Buffer response, Handshake.@Nullable RejectedByPeer rejection) {}

    static Reply readReply(byte[] bytes, int offset, int length) throws MalformedException {
        Input in = new Input(bytes, offset, length);
        HandshakeFrame frame = HandshakeFrame.read(in);
        if (frame.kind() == HandshakeFrame.REJECTION) {
            return new Reply(null, HandshakeFrame.readRejection(in));
        }
        if (frame.kind() != HandshakeFrame.RESPONSE
                || !frame.version().isCompatibleWith(ProtocolVersion.CURRENT)) {
            throw new MalformedException(
                    "unexpected frame of kind "
                            + frame.kind()
                            + " and protocol "
                            + frame.version());
        }
        return new Reply(Buffer.buffer(readPayload(in)), null);
    }
}
