package coterie.benchmarks.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** Sends HTTP requests that a function builds as text from the index of a key. */
public final class TextCodec implements WireProtocol.ClientCodec {

    /** A request; each of its headers ends with CRLF. */
    public record TextRequest(String methodAndTarget, String headers, String body) {}

    private final Endpoint endpoint;
    private final IntFunction<TextRequest> requests;
    private final LongPredicate isExpectedLength;
    private final ResponseParser parser = new ResponseParser();

    private TextCodec(
            Endpoint endpoint, IntFunction<TextRequest> requests, LongPredicate isExpectedLength) {
        this.endpoint = endpoint;
        this.requests = requests;
        this.isExpectedLength = isExpectedLength;
    }

    /**
     * Returns the protocol for these requests.
     *
     * @param isExpectedLength tests the length of a response body, so that a missing item or a
     *     partial batch counts as a failure without being parsed
     */
    public static WireProtocol protocol(
            IntFunction<TextRequest> requests, LongPredicate isExpectedLength) {
        return (endpoint, _, _, _) -> new TextCodec(endpoint, requests, isExpectedLength);
    }

    @Override
    public void encode(ClientOperation operation, ByteBuffer request) {
        TextRequest text = requests.apply(operation.key());
        byte[] body = text.body().getBytes(UTF_8);
        String requestLineAndHost =
                text.methodAndTarget() + " HTTP/1.1\r\nHost: " + endpoint + "\r\n";
        String headers = text.headers() + "Content-Length: " + body.length + "\r\n\r\n";
        parser.reset();
        request.put((requestLineAndHost + headers).getBytes(UTF_8)).put(body);
    }

    @Override
    public @Nullable ServerResponse decode(ByteBuffer input) throws MalformedResponse {
        ServerResponse response = HttpClientCodec.decode(parser, input);
        return response != null
                        && (response.isNotFound()
                                || (response.isSuccess()
                                        && !isExpectedLength.test(response.bodyBytes())))
                ? new ServerResponse(500, response.bodyBytes(), null, "unexpected-result")
                : response;
    }

    @Override
    public boolean closesConnection() {
        return parser.closesConnection();
    }
}
