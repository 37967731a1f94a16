package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.ServerResponse;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encodes requests and parses responses on one HTTP connection to Coterie. */
final class HttpClientCodec {
    private final RequestEncoder encoder;
    private final ResponseParser parser = new ResponseParser();

    HttpClientCodec(RequestEncoder encoder) {
        this.encoder = encoder;
    }

    /** Puts a request into the empty buffer. */
    void encode(ClientOperation operation, ByteBuffer request) {
        parser.reset();
        encoder.encode(operation, request);
    }

    /** Consumes all the input. Returns the response, or null if it is not complete yet. */
    @Nullable ServerResponse decode(ByteBuffer input) throws MalformedResponse {
        int end = input.arrayOffset() + input.limit();
        if (parser.feed(input.array(), input.arrayOffset(), end) < end) {
            throw new MalformedResponse("unexpected bytes after the response");
        }
        return parser.isComplete() ? parser.response() : null;
    }

    /** Whether the server closes the connection after the latest response. */
    boolean closesConnection() {
        return parser.closesConnection();
    }
}
