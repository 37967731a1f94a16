package coterie.http.keys;

import coterie.http.keys.body.KeyEntry;
import coterie.http.keys.body.MapUpdateBody;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Parses the structure of a batch's requests. Keys, values and contexts are validated later. */
final class BatchBody {

    private static final List<String> FIELDS =
            Stream.concat(
                            Stream.of(
                                    "op",
                                    "bucket",
                                    "key",
                                    "context",
                                    "json",
                                    "text",
                                    "base64",
                                    "contentType",
                                    "ttl",
                                    "expiresAt",
                                    "id",
                                    "attempt",
                                    "overwrite",
                                    "mode"),
                            MapUpdateBody.OPERATIONS.stream())
                    .toList();

    /** One request of a batch. */
    record Entry(ApiOperation operation, KeyEntry fields) {}

    private BatchBody() {}

    /**
     * Parses all requests in one pass. Returns null if the body has any error, because a parser
     * cannot continue after one. {@link BatchSplitter} then lets each request fail alone.
     */
    static @Nullable List<Entry> parseIfWellFormed(byte[] body, boolean isNdjson) {
        List<Entry> entries = new ArrayList<>();
        try (JsonParser parser = Json.parser(body)) {
            BatchSplitter.skipToRequests(parser, isNdjson);
            while (parser.nextToken() == JsonToken.START_OBJECT
                    && entries.size() < BatchRoute.MAX_REQUESTS) {
                int line = parser.currentTokenLocation().getLineNr();
                String location = BatchSplitter.location(isNdjson, entries.size(), line);
                entries.add(entryOf(KeyEntry.read(location, FIELDS, parser, body, 0)));
            }
            boolean isAtEnd =
                    isNdjson
                            ? parser.currentToken() == null
                            : parser.currentToken() == JsonToken.END_ARRAY
                                    && parser.nextToken() == JsonToken.END_OBJECT
                                    && parser.nextToken() == null;
            return isAtEnd && !entries.isEmpty() ? entries : null;
        } catch (JacksonException | RequestRejectedException _) {
            return null;
        }
    }

    /**
     * Parses one request.
     *
     * @throws RequestRejectedException naming the line that is wrong
     */
    static Entry parse(byte[] body, BatchSplitter.Slice slice) {
        return entryOf(readFields(body, slice));
    }

    private static Entry entryOf(KeyEntry fields) {
        String op = fields.required("op");
        ApiOperation operation =
                switch (op) {
                    case "get" -> ApiOperation.GET;
                    case "put" -> ApiOperation.PUT;
                    case "update" -> ApiOperation.UPDATE;
                    case "delete" -> ApiOperation.DELETE;
                    default -> throw fields.invalid("op", op, "get, put, update or delete");
                };
        return new Entry(operation, fields);
    }

    private static KeyEntry readFields(byte[] body, BatchSplitter.Slice slice) {
        String location = slice.location();
        try (JsonParser parser = Json.parser(body, slice.offset(), slice.length())) {
            if (parser.currentLocation().getByteOffset() < 0 || parser.nextToken() == null) {
                throw RequestRejectedException.badRequest(location + " is not JSON in UTF-8");
            }
            KeyEntry fields = KeyEntry.read(location, FIELDS, parser, body, slice.offset());
            if (parser.nextToken() != null) {
                throw fields.invalid("must be one JSON object, but more follows it");
            }
            return fields;
        } catch (JacksonException e) {
            throw RequestRejectedException.badRequest(
                    location + " cannot be parsed: " + Json.reason(e));
        }
    }
}
