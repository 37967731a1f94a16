package coterie.benchmarks.load;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encodes requests and parses responses on one HTTP connection to Coterie. */
final class HttpClientCodec implements WireProtocol.ClientCodec {
    private final RequestEncoder encoder;
    private final ResponseParser parser = new ResponseParser();

    HttpClientCodec(RequestEncoder encoder) {
        this.encoder = encoder;
    }

    @Override
    public void encode(ClientOperation operation, ByteBuffer request) {
        parser.reset();
        encoder.encode(operation, request);
    }

    @Override
    public @Nullable ServerResponse decode(ByteBuffer input) throws MalformedResponse {
        return decode(parser, input);
    }

    static @Nullable ServerResponse decode(ResponseParser parser, ByteBuffer input)
            throws MalformedResponse {
        int end = input.arrayOffset() + input.limit();
        if (parser.feed(input.array(), input.arrayOffset(), end) < end) {
            throw new MalformedResponse("unexpected bytes after the response");
        }
        return parser.isComplete() ? parser.response() : null;
    }

    @Override
    public boolean closesConnection() {
        return parser.closesConnection();
    }
}
