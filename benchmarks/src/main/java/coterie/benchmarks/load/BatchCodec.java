package coterie.benchmarks.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Sends each operation as a batch for consecutive keys. The status of a batch is the highest status
 * of its keys.
 */
public final class BatchCodec implements WireProtocol.ClientCodec {

    /** An upper bound on the length of a request line, excluding its value. */
    private static final int LINE_BYTES = 128;

    /** Where the status begins in each line of a response. */
    private static final int STATUS_COLUMN = "{\"status\":".length();

    private final String headerPrefix;
    private final String bucket;
    private final int keysPerBatch;
    private final byte[] putLineSuffix;
    private final ResponseParser parser = new ResponseParser(this::readStatuses);
    private final ByteBuffer body;
    private int column;
    private int lineStatus;
    private int highestStatus;

    private BatchCodec(Endpoint endpoint, String bucket, int keysPerBatch, int valueBytes) {
        byte[] value = new byte[valueBytes];
        new SplittableRandom(keysPerBatch).nextBytes(value);
        this.headerPrefix =
                "POST /v1/batch HTTP/1.1\r\nHost: "
                        + endpoint
                        + "\r\nContent-Type: application/x-ndjson\r\nContent-Length: ";
        this.bucket = bucket;
        this.keysPerBatch = keysPerBatch;
        this.putLineSuffix =
                ("\",\"base64\":\"" + Base64.getEncoder().encodeToString(value) + "\"}\n")
                        .getBytes(UTF_8);
        this.body = ByteBuffer.allocate(maxRequestBytes(keysPerBatch, valueBytes));
    }

    /** Returns a protocol that sends batches with the bucket's default quorums. */
    public static WireProtocol protocol(int keysPerBatch, int valueBytes) {
        return (endpoint, bucket, _, _) ->
                new BatchCodec(endpoint, bucket, keysPerBatch, valueBytes);
    }

    /**
     * Returns the maximum size of a batch. Use it as the load's value size, so that the request
     * buffers are large enough.
     */
    public static int maxRequestBytes(int keysPerBatch, int valueBytes) {
        return keysPerBatch * (LINE_BYTES + valueBytes * 4 / 3);
    }

    @Override
    public void encode(ClientOperation operation, ByteBuffer request) {
        boolean isRead = operation.kind() == ClientOperation.Kind.READ;
        byte[] start =
                "{\"op\":\"%s\",\"bucket\":\"%s\",\"key\":\""
                        .formatted(isRead ? "get" : "put", bucket)
                        .getBytes(UTF_8);
        byte[] end = isRead ? "\"}\n".getBytes(UTF_8) : putLineSuffix;
        body.clear();
        for (int i = 0; i < keysPerBatch; i++) {
            PayloadGenerator.putKey(operation.key() * keysPerBatch + i, body.put(start));
            body.put(end);
        }
        parser.reset();
        column = 0;
        lineStatus = 0;
        highestStatus = 0;
        request.put((headerPrefix + body.position() + "\r\n\r\n").getBytes(UTF_8)).put(body.flip());
    }

    @Override
    public @Nullable ServerResponse decode(ByteBuffer input) throws MalformedResponse {
        ServerResponse response = HttpClientCodec.decode(parser, input);
        return response == null || !response.isSuccess()
                ? response
                : new ServerResponse(highestStatus, response.bodyBytes(), null, null);
    }

    private void readStatuses(byte[] bytes, int from, int to) {
        for (int i = from; i < to; i++) {
            if (bytes[i] == '\n') {
                highestStatus = Math.max(highestStatus, lineStatus);
                column = 0;
                lineStatus = 0;
            } else if (++column > STATUS_COLUMN && column <= STATUS_COLUMN + 3) {
                lineStatus = 10 * lineStatus + bytes[i] - '0';
            }
        }
    }

    @Override
    public boolean closesConnection() {
        return parser.closesConnection();
    }
}
