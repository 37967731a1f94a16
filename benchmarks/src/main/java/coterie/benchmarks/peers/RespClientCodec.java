package coterie.benchmarks.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.PayloadGenerator;
import coterie.benchmarks.load.ServerResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A client codec for Redis: GET, and SET followed by a WAIT for one replica. */
final class RespClientCodec extends FramedClientCodec {
    private static final String KEY_LENGTH_PREFIX = "$" + PayloadGenerator.KEY_BYTES + "\r\n";
    private static final byte[] GET =
            ("*2\r\n$3\r\nGET\r\n" + KEY_LENGTH_PREFIX).getBytes(US_ASCII);
    private static final byte[] SET =
            ("*3\r\n$3\r\nSET\r\n" + KEY_LENGTH_PREFIX).getBytes(US_ASCII);
    private static final byte[] WAIT = "\r\nWAIT 1 5000".getBytes(US_ASCII);
    private static final byte[] CRLF = "\r\n".getBytes(US_ASCII);

    private final PayloadGenerator values;
    private final byte[] valuePrefix;

    RespClientCodec(PayloadGenerator values) {
        this.values = values;
        this.valuePrefix = ("\r\n$" + values.length() + "\r\n").getBytes(US_ASCII);
    }

    @Override
    public void encode(ClientOperation operation, ByteBuffer request) {
        boolean isWrite = operation.kind() == ClientOperation.Kind.WRITE;
        PayloadGenerator.putKey(operation.key(), request.put(isWrite ? SET : GET));
        if (isWrite) {
            values.putNext(request.put(valuePrefix));
            request.put(WAIT);
        }
        request.put(CRLF);
    }

    @Override
    int frameBytes(ByteBuffer bytes) {
        int end = 0;
        while (end < bytes.limit() && bytes.get(end) != '\n') {
            end++;
        }
        boolean hasValue = end < bytes.limit() && bytes.get(0) == '$' && bytes.get(1) != '-';
        return end
                + 1
                + (hasValue
                        ? Integer.parseInt(US_ASCII.decode(bytes.slice(1, end - 2)).toString())
                                + CRLF.length
                        : 0);
    }

    @Override
    @Nullable ServerResponse decodeFrame(ByteBuffer frame) throws IOException {
        return switch (frame.get(0)) {
            case '+' -> null;
            case ':' -> frame.get(1) == '0' ? failureResponse("no replica") : WRITTEN;
            case '$' -> readResponse(frame.limit(), values);
            default ->
                    throw new IOException(
                            "unexpected response from Redis: " + US_ASCII.decode(frame));
        };
    }
}
