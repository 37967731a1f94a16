package coterie.cli.records;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.http.keys.BatchRoute;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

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
            byte[] document =
                    ResponseJson.parse(line)
                            .path("problem")
                            .toString()
                            .getBytes(StandardCharsets.UTF_8);
            return ProblemException.of(
                    new ApiClient.ApiResponse(status, null, null, null, null, document));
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
     * Encodes one request as a line of JSON.
     *
     * @param key percent-encoded as in the API's responses
     * @param value the value of a put, or null
     */
    public static byte[] encodeRequest(
            String op,
            String bucket,
            String key,
            @Nullable String context,
            ExportLine.@Nullable ImportValue value) {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        try (JsonGenerator json = ExportLine.FACTORY.createGenerator(line)) {
            json.writeStartObject();
            json.writeStringField("op", op);
            json.writeStringField("bucket", bucket);
            json.writeStringField("key", key);
            if (context != null) {
                json.writeStringField("context", context);
            }
            if (value != null && value.bytes() != null) {
                json.writeStringField("contentType", value.contentType());
                if (!value.expiry().isEmpty()) {
                    json.writeStringField(value.expires() ? "expiresAt" : "ttl", value.expiry());
                }
                json.writeBinaryField("base64", value.bytes());
            }
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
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
        try (Lines lines = open(requests, headers, false)) {
            while (lines != null
                    && accepted < requests.size()
                    && consumer.test(parse(lines.next()))) {
                accepted++;
            }
            if (lines != null && accepted == requests.size()) {
                lines.awaitEnd();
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
        try (Lines lines = open(requests, headers, isResend)) {
            while (lines != null && results.size() < requests.size()) {
                results.add(parse(lines.next()));
            }
            if (lines != null) {
                lines.awaitEnd();
            }
        } catch (IOException e) {
            throw e.getCause() instanceof RuntimeException cause
                    ? cause
                    : ProblemException.badResponse(String.valueOf(e.getMessage()), e);
        }
        return results;
    }

    /** Returns null if no request was executed. */
    private @Nullable Lines open(
            List<byte[]> requests, Map<String, String> headers, boolean isResend)
            throws IOException {
        if (requests.isEmpty()) {
            return null;
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        requests.forEach(body::writeBytes);
        try {
            return new Lines(post(client, headers, body.toByteArray()));
        } catch (ProblemException e) {
            if (e.isClientError() && !(isResend && e.isOverload())) {
                return null;
            }
            throw new IOException(e);
        } catch (UnreachableException e) {
            throw new IOException(e);
        }
    }

    public static InputStream post(ApiClient client, Map<String, String> headers, byte[] body) {
        Map<String, String> allHeaders = new LinkedHashMap<>(headers);
        allHeaders.put("Content-Type", BatchRoute.NDJSON_TYPE);
        return client.stream("POST", ApiClient.BATCH_TARGET, allHeaders, body);
    }

    public static Result parse(byte[] line) throws IOException {
        try (JsonParser parser = ExportLine.FACTORY.createParser(line)) {
            if (parser.nextToken() != JsonToken.START_OBJECT
                    || !"status".equals(parser.nextFieldName())) {
                throw new IOException("a result does not begin with its status");
            }
            int status = parser.nextIntValue(0);
            boolean isPartial = false;
            for (String name = parser.nextFieldName();
                    name != null;
                    name = parser.nextFieldName()) {
                if (name.equals("context")) {
                    return new Result(status, parser.nextTextValue(), isPartial, line);
                }
                // A node writes this field before the context.
                isPartial |= name.equals("partialRead");
                parser.nextToken();
                parser.skipChildren();
            }
            return new Result(status, null, isPartial, line);
        }
    }

    /** Splits a response into lines without decoding them. */
    private static final class Lines implements Closeable {
        private final InputStream in;
        private final byte[] buffer = new byte[BUFFER_BYTES];
        private int position;
        private int end;

        Lines(InputStream in) {
            this.in = in;
        }

        byte[] next() throws IOException {
            ByteArrayOutputStream line = new ByteArrayOutputStream();
            while (end >= 0 && line.size() <= MAX_RESULT_BYTES) {
                int from = position;
                while (position < end && buffer[position] != '\n') {
                    position++;
                }
                line.write(buffer, from, position - from);
                if (position < end) {
                    position++;
                    return line.toByteArray();
                }
                position = 0;
                end = in.read(buffer, 0, buffer.length);
            }
            throw new IOException("a result is incomplete or too long");
        }

        /** Closing the stream before its end would also close the connection. */
        void awaitEnd() throws IOException {
            var _ = in.read(buffer, 0, 1);
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
