package coterie.cli.records;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.api.ResponseJson;
import coterie.http.keys.BatchRoute;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Sends the batches of an import or an export. Batches are only a fast path: the caller resends
 * individually every request that was not executed. Thread-safe.
 */
public final class BatchClient {

    /**
     * A longer result aborts the batch, and the caller falls back to individual reads, which need
     * less memory.
     */
    private static final int MAX_RESULT_BYTES = 128 * 1024;

    private static final int BUFFER_BYTES = 32 * 1024;

    /**
     * One result.
     *
     * @param line its JSON, which begins with the status
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Result(int status, @Nullable String context, boolean isPartial, byte[] line) {

        public boolean isFound() {
            return status == 200 || status == 300;
        }

        public ProblemException problem() {
            return ProblemException.of(status, ResponseJson.parse(line).path("problem"));
        }

        /** The object document of a read, which is the line without its first field. */
        public byte[] document() {
            byte[] document = Arrays.copyOfRange(line, "{\"status\":200".length(), line.length);
            document[0] = '{';
            return document;
        }
    }

    private final ApiClient client;

    public BatchClient(ApiClient client) {
        this.client = client;
    }

    /**
     * Encodes a read as a line of JSON.
     *
     * @param key percent-encoded as in the API's responses
     */
    public static byte[] encodeRead(String bucket, String key) {
        return encode("get", bucket, key, _ -> {});
    }

    /** Encodes the import of a value or a tombstone as a line of JSON. */
    public static byte[] encodeImport(
            String bucket,
            String key,
            @Nullable String context,
            ExportLine.ImportValue value,
            String mode) {
        byte[] bytes = value.bytes();
        return encode(
                bytes == null ? "delete" : "put",
                bucket,
                key,
                json -> {
                    json.writeStringProperty("mode", mode);
                    if (context != null) {
                        json.writeStringProperty("context", context);
                    }
                    if (bytes != null) {
                        json.writeStringProperty("contentType", value.contentType());
                        if (!value.expiry().isEmpty()) {
                            json.writeStringProperty(
                                    value.expires() ? "expiresAt" : "ttl", value.expiry());
                        }
                        json.writeBinaryProperty("base64", bytes);
                    }
                });
    }

    private static byte[] encode(
            String op, String bucket, String key, Consumer<JsonGenerator> fields) {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        try (JsonGenerator json = ExportLine.generator(line)) {
            json.writeStartObject();
            json.writeStringProperty("op", op);
            json.writeStringProperty("bucket", bucket);
            json.writeStringProperty("key", key);
            fields.accept(json);
            json.writeEndObject();
        }
        line.write('\n');
        return line.toByteArray();
    }

    /**
     * Sends reads, and passes their results to the consumer in order, until it returns false or the
     * response fails.
     *
     * @return the number of results that the consumer accepted
     */
    public int read(
            List<byte[]> requests, Map<String, String> headers, Predicate<Result> consumer) {
        int accepted = 0;
        try (Lines lines = new Lines(requests, headers)) {
            while (accepted < requests.size() && consumer.test(lines.next())) {
                accepted++;
            }
        } catch (IOException _) {
            // If the failure persists, the caller's individual requests report it.
        }
        return accepted;
    }

    /**
     * Sends writes. A failure is thrown, because repeating a write with an unknown outcome as a new
     * one could silently create a sibling.
     *
     * @param isResend whether overload is thrown too, for the same reason
     * @return their results, or none if the batch was rejected
     */
    public List<Result> write(
            List<byte[]> requests, Map<String, String> headers, boolean isResend) {
        List<Result> results = new ArrayList<>();
        try (Lines lines = new Lines(requests, headers)) {
            while (results.size() < requests.size()) {
                results.add(lines.next());
            }
        } catch (IOException e) {
            if (!(e.getCause() instanceof RequestException failure)) {
                throw ProblemException.badResponse(String.valueOf(e.getMessage()), e);
            }
            if (!failure.isClientError() || (isResend && failure.isOverload())) {
                throw failure;
            }
        }
        return results;
    }

    public static InputStream post(ApiClient client, Map<String, String> headers, byte[] body) {
        Map<String, String> allHeaders = new LinkedHashMap<>(headers);
        allHeaders.put("Content-Type", BatchRoute.NDJSON_TYPE);
        return client.stream("POST", ApiClient.BATCH_TARGET, allHeaders, body);
    }

    public static Result parse(byte[] line) throws IOException {
        try (JsonParser parser = ExportLine.parser(line)) {
            if (parser.nextToken() != JsonToken.START_OBJECT
                    || !"status".equals(parser.nextName())) {
                throw new IOException("a result does not begin with its status");
            }
            int status = parser.nextIntValue(0);
            boolean isPartial = false;
            for (String name = parser.nextName(); name != null; name = parser.nextName()) {
                if (name.equals("context")) {
                    return new Result(status, parser.nextStringValue(), isPartial, line);
                }
                // A node writes this field before the context.
                isPartial |= name.equals("partialRead");
                parser.nextToken();
                parser.skipChildren();
            }
            return new Result(status, null, isPartial, line);
        } catch (JacksonException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Sends a batch, and splits its response into lines without decoding them. */
    private final class Lines implements Closeable {
        private final InputStream in;
        private final byte[] buffer = new byte[BUFFER_BYTES];
        private int position;
        private int end;
        private int unread;

        /** The batch's failure is the cause of the exception, to tell it from a consumer's. */
        Lines(List<byte[]> requests, Map<String, String> headers) throws IOException {
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            requests.forEach(body::writeBytes);
            unread = requests.size();
            try {
                in =
                        unread == 0
                                ? InputStream.nullInputStream()
                                : post(client, headers, body.toByteArray());
            } catch (RequestException e) {
                throw new IOException(e);
            }
        }

        Result next() throws IOException {
            ByteArrayOutputStream line = new ByteArrayOutputStream();
            while (end >= 0 && line.size() <= MAX_RESULT_BYTES) {
                int from = position;
                while (position < end && buffer[position] != '\n') {
                    position++;
                }
                line.write(buffer, from, position - from);
                if (position < end) {
                    position++;
                    unread--;
                    return parse(line.toByteArray());
                }
                position = 0;
                end = in.read(buffer, 0, buffer.length);
            }
            throw new IOException("a result is incomplete or too long");
        }

        @Override
        public void close() throws IOException {
            try (in) {
                // Closing the stream before its end would also close the connection.
                if (unread == 0) {
                    var _ = in.read(buffer, 0, 1);
                }
            }
        }
    }
}
