package coterie.http.keys;

import com.fasterxml.jackson.core.JsonParser;
import coterie.http.keys.body.KeyEntry;
import coterie.http.keys.body.MapUpdateBody;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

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
                                    "overwrite"),
                            MapUpdateBody.OPERATIONS.stream())
                    .toList();

    /** One request of a batch. */
    record Entry(ApiOperation operation, KeyEntry fields) {}

    private BatchBody() {}

    /**
     * Parses one request.
     *
     * @throws RequestRejectedException naming the line that is wrong
     */
    static Entry parse(byte[] body, BatchSplitter.Slice slice) {
        KeyEntry fields = readFields(body, slice);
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
        try (JsonParser parser = Json.FACTORY.createParser(body, slice.offset(), slice.length())) {
            if (parser.currentLocation().getByteOffset() < 0 || parser.nextToken() == null) {
                throw RequestRejectedException.badRequest(location + " is not JSON in UTF-8");
            }
            KeyEntry fields = KeyEntry.read(location, FIELDS, parser, body, slice.offset());
            if (parser.nextToken() != null) {
                throw fields.invalid("must be one JSON object, but more follows it");
            }
            return fields;
        } catch (IOException e) {
            throw RequestRejectedException.badRequest(
                    location + " cannot be parsed: " + Json.reason(e));
        }
    }
}
