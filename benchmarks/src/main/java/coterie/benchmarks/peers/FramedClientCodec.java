package coterie.benchmarks.peers;

import coterie.benchmarks.load.PayloadGenerator;
import coterie.benchmarks.load.ServerResponse;
import coterie.benchmarks.load.WireProtocol;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The base class of client codecs that parse responses one complete frame at a time. */
abstract class FramedClientCodec implements WireProtocol.ClientCodec {
    static final ServerResponse WRITTEN = new ServerResponse(204, 0, null, null);
    static final ServerResponse ABSENT = new ServerResponse(404, 0, null, null);

    private ByteBuffer partialFrame = ByteBuffer.allocate(0);

    /**
     * Returns the length of the first frame in the buffer. If that is not known yet, returns any
     * length beyond the buffer's limit.
     */
    abstract int frameBytes(ByteBuffer bytes);

    /** Consumes a frame. Returns the response that it completes, or null. */
    abstract @Nullable ServerResponse decodeFrame(ByteBuffer frame) throws IOException;

    @Override
    public final @Nullable ServerResponse decode(ByteBuffer input) throws IOException {
        ByteBuffer bytes =
                partialFrame.hasRemaining()
                        ? ByteBuffer.allocate(partialFrame.remaining() + input.remaining())
                                .put(partialFrame)
                                .put(input)
                                .flip()
                        : input.slice();
        ServerResponse response = null;
        for (int length = frameBytes(bytes); length <= bytes.limit(); length = frameBytes(bytes)) {
            ServerResponse decoded = decodeFrame(bytes.slice(0, length));
            response = decoded == null ? response : decoded;
            bytes = bytes.position(length).slice();
        }
        partialFrame = ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
        return response;
    }

    /** A read counts as found if its response is long enough to contain a value. */
    static ServerResponse readResponse(int responseBytes, PayloadGenerator values) {
        return responseBytes > values.length()
                ? new ServerResponse(200, values.length(), null, null)
                : ABSENT;
    }

    static ServerResponse failureResponse(String reason) {
        return new ServerResponse(503, 0, null, reason);
    }
}
