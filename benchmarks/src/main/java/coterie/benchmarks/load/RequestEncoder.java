package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.ConsistencySettings;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.ring.Key;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes HTTP requests to one endpoint. Everything but the key, context and value is encoded in
 * advance.
 *
 * <p>Not thread-safe.
 */
final class RequestEncoder {
    /**
     * The maximum size of a request without its value: the longest possible context, plus the other
     * headers.
     */
    static final int MAX_HEADER_BYTES = ResponseParser.MAX_LINE_BYTES + 1024;

    private static final byte[] CONTEXT = ascii("Coterie-Context: ");
    private static final byte[] LINE_END = ascii("\r\n");

    private final byte[] readStart;
    private final byte[] readEnd;
    private final byte[] writeStart;
    private final byte[] writeEnd;
    private final PayloadGenerator values;
    private final boolean overwrites;

    RequestEncoder(
            Endpoint endpoint,
            String bucket,
            ConsistencySettings quorums,
            PayloadGenerator values) {
        overwrites = "true".equals(quorums.values().get(ConsistencySettings.Setting.overwrite));
        String pathPrefix = quorums.isStrong() ? " /v1/strong/" : " /v1/kv/";
        String path = pathPrefix + bucket + "/";
        String versionAndHost = " HTTP/1.1\r\nHost: " + endpoint + "\r\n";
        readStart = ascii("GET" + path);
        readEnd = ascii(versionAndHost + quorums.headers(ClientOperation.Kind.READ) + "\r\n");
        writeStart = ascii("PUT" + path);
        writeEnd =
                ascii(
                        versionAndHost
                                + quorums.headers(ClientOperation.Kind.WRITE)
                                + "Content-Type: "
                                + values.contentType()
                                + "\r\nContent-Length: "
                                + values.length()
                                + "\r\n");
        this.values = values;
    }

    /**
     * @param request a buffer with capacity for {@link #MAX_HEADER_BYTES} plus the value
     */
    void encode(ClientOperation operation, ByteBuffer request) {

        switch (operation.kind()) {
            case READ -> {
                request.put(readStart);
                PayloadGenerator.putKey(operation.key(), request);
                request.put(readEnd);
            }
            case WRITE -> {
                request.put(writeStart);
                PayloadGenerator.putKey(operation.key(), request);
                request.put(writeEnd);
                if (operation.context() != null && !overwrites) {
                    request.put(CONTEXT).put(ascii(operation.context())).put(LINE_END);
                }
                request.put(LINE_END);
                values.putNext(request);
            }
        }
    }

    /** The key of the given index. */
    static Key key(String bucket, int index) {
        ByteBuffer bytes = ByteBuffer.allocate(PayloadGenerator.KEY_BYTES);
        PayloadGenerator.putKey(index, bytes);
        return Key.of(bucket, bytes.array());
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
