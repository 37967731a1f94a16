package coterie.benchmarks.load;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encodes requests and parses responses on one HTTP connection to Coterie. */
final class HttpConversation implements Protocol.Conversation {
    private final RequestEncoder encoder;
    private final ResponseParser parser = new ResponseParser();

    HttpConversation(RequestEncoder encoder) {
        this.encoder = encoder;
    }

    @Override
    public void encode(Operation operation, ByteBuffer request) {
        parser.reset();
        encoder.encode(operation, request);
    }

    @Override
    public @Nullable Answer decode(ByteBuffer input) throws MalformedResponse {
        int end = input.arrayOffset() + input.limit();
        if (parser.feed(input.array(), input.arrayOffset(), end) < end) {
            throw new MalformedResponse("bytes that no request asked for");
        }
        return parser.complete() ? parser.answer() : null;
    }

    @Override
    public boolean isOver() {
        return parser.closes();
    }
}
