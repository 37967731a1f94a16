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

    private ByteBuffer held = ByteBuffer.allocate(0);

    /**
     * The length of the frame with which the bytes begin, or more than there are where they do not
     * tell yet.
     */
    abstract int frameBytes(ByteBuffer bytes);

    /** Takes a frame, and returns the answer if it ends one. */
    abstract @Nullable ServerResponse take(ByteBuffer frame) throws IOException;

    @Override
    public final @Nullable ServerResponse decode(ByteBuffer input) throws IOException {
        ByteBuffer bytes =
                held.hasRemaining()
                        ? ByteBuffer.allocate(held.remaining() + input.remaining())
                                .put(held)
                                .put(input)
                                .flip()
                        : input.slice();
        ServerResponse answer = null;
        for (int length = frameBytes(bytes); length <= bytes.limit(); length = frameBytes(bytes)) {
            ServerResponse ended = take(bytes.slice(0, length));
            answer = ended == null ? answer : ended;
            bytes = bytes.position(length).slice();
        }
        held = ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
        return answer;
    }

    /** A read has found its value where the answer is long enough to hold it. */
    static ServerResponse read(int answerBytes, PayloadGenerator values) {
        return answerBytes > values.length()
                ? new ServerResponse(200, values.length(), null, null)
                : ABSENT;
    }

    static ServerResponse failed(String why) {
        return new ServerResponse(503, 0, null, why);
    }
}
