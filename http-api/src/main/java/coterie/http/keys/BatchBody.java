package coterie.http.keys;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import coterie.http.edge.ApiOperation;
import coterie.http.edge.Json;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.RequestRejectedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Parses the structure of a batch. Keys, values and contexts are validated later, because a mistake
 * in one of them fails only its own request.
 */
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
                                    "overwrite"),
                            MapUpdateBody.OPERATIONS.stream())
                    .toList();

    /** One request of a batch. */
    record Entry(ApiOperation operation, KeyEntry fields) {}

    private final JsonParser parser;
    private final byte[] body;
    private final List<Entry> entries = new ArrayList<>();

    private BatchBody(JsonParser parser, byte[] body) {
        this.parser = parser;
        this.body = body;
    }

    /**
     * @param isNdjson whether the body is newline-delimited JSON
     * @throws RequestRejectedException naming the line that is wrong
     */
    static List<Entry> parse(byte[] body, boolean isNdjson) {
        try (JsonParser parser = Json.FACTORY.createParser(body)) {
            return new BatchBody(parser, body).parse(isNdjson);
        } catch (IOException e) {
            throw Json.notJson(e);
        }
    }

    private List<Entry> parse(boolean isNdjson) {
        try {
            // The parser also accepts UTF-16, but then has no byte offsets.
            if (parser.nextToken() != null && parser.currentTokenLocation().getByteOffset() < 0) {
                throw RequestRejectedException.badRequest("the body must be in UTF-8");
            }
            if (isNdjson) {
                for (; parser.currentToken() != null; parser.nextToken()) {
                    readEntry("line " + parser.currentTokenLocation().getLineNr());
                }
            } else {
                readDocument();
            }
        } catch (IOException e) {
            throw new RequestRejectedException(
                    Json.notJson(e)
                            .problem()
                            .withAdvice("see line " + parser.currentLocation().getLineNr()));
        }
        if (entries.isEmpty()) {
            throw RequestRejectedException.badRequest(
                    "the batch has no request, but must have 1 to " + BatchRoute.MAX_REQUESTS);
        }
        return entries;
    }

    private void readDocument() throws IOException {
        require(
                parser.currentToken() == JsonToken.START_OBJECT
                        && "requests".equals(parser.nextFieldName())
                        && parser.nextToken() == JsonToken.START_ARRAY);
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            readEntry(
                    "requests["
                            + entries.size()
                            + "] in line "
                            + parser.currentTokenLocation().getLineNr());
        }
        require(parser.nextToken() == JsonToken.END_OBJECT && parser.nextToken() == null);
    }

    private static void require(boolean isWellFormed) {
        if (!isWellFormed) {
            throw RequestRejectedException.badRequest(
                    "the body must be one object with only the array 'requests'; for one request"
                            + " per line, send Content-Type: "
                            + BatchRoute.NDJSON_TYPE);
        }
    }

    private void readEntry(String location) throws IOException {
        if (entries.size() == BatchRoute.MAX_REQUESTS) {
            throw new RequestRejectedException(
                    Problem.of(
                                    ProblemCode.VALUE_TOO_LARGE,
                                    location
                                            + " exceeds the limit of "
                                            + BatchRoute.MAX_REQUESTS
                                            + " requests in a batch")
                            .with("limit", BatchRoute.MAX_REQUESTS));
        }
        KeyEntry fields = KeyEntry.read(location, FIELDS, parser, body);
        String op = fields.required("op");
        ApiOperation operation =
                switch (op) {
                    case "get" -> ApiOperation.GET;
                    case "put" -> ApiOperation.PUT;
                    case "update" -> ApiOperation.UPDATE;
                    case "delete" -> ApiOperation.DELETE;
                    default -> throw fields.invalid("op", op, "get, put, update or delete");
                };
        entries.add(new Entry(operation, fields));
    }
}
