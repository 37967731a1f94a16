package coterie.cli.records;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.api.ResponseJson;
import coterie.http.keys.BatchRoute;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Sends the batches of an import. Batches are only a fast path: the caller resends individually
 * every request that was not executed. Thread-safe.
 */
public final class BatchClient {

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

    /** Encodes the import of a value or a tombstone as a line of JSON. */
    public static byte[] encodeImport(
            String bucket,
            String key,
            @Nullable String context,
            ExportLine.ImportValue value,
            String mode) {
        byte[] bytes = value.bytes();
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        try (JsonGenerator json = ExportLine.generator(line)) {
            json.writeStartObject();
            json.writeStringProperty("op", bytes == null ? "delete" : "put");
            json.writeStringProperty("bucket", bucket);
            json.writeStringProperty("key", key);
            json.writeStringProperty("mode", mode);
            if (context != null) {
                json.writeStringProperty("context", context);
            }
            if (bytes != null) {
                json.writeStringProperty("contentType", value.contentType());
                if (!value.expiry().isEmpty()) {
                    json.writeStringProperty(value.expires() ? "expiresAt" : "ttl", value.expiry());
                }
                json.writeBinaryProperty("base64", bytes);
            }
            json.writeEndObject();
        }
        line.write('\n');
        return line.toByteArray();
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
        if (requests.isEmpty()) {
            return results;
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        requests.forEach(body::writeBytes);
        try (ResponseLines lines = new ResponseLines(post(client, headers, body.toByteArray()))) {
            while (results.size() < requests.size()) {
                results.add(parse(lines.next()));
            }
            lines.readEnd();
        } catch (IOException e) {
            throw e.getCause() instanceof RequestException failure
                    ? failure
                    : ProblemException.badResponse(String.valueOf(e.getMessage()), e);
        } catch (RequestException failure) {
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
}
