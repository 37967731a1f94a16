package coterie.http.keys.body;

import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.http.edge.BodyReader;
import coterie.http.edge.Expiry;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.Key;
import coterie.storage.version.Value;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongBiFunction;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Parses the body of a transaction or snapshot request: {@code {"keys":[…]}}. It uses a streaming
 * parser, which preserves the bytes of JSON values and builds no tree.
 */
public final class MultiKeyBody {

    private MultiKeyBody() {}

    /**
     * The parts of a transaction, in the order of the body.
     *
     * @throws RequestRejectedException naming the entry that is wrong
     */
    public static List<Part> parseTransactionParts(
            byte[] body, int maxValueBytes, ToLongBiFunction<Expiry, String> resolveExpiry) {
        List<Part> parts = read(body, KeyEntry.TRANSACTION_FIELDS, resolveExpiry);
        long totalBytes = 0;
        for (Part part : parts) {
            int bytes = part.newValue() == null ? 0 : part.newValue().sizeBytes();
            if (bytes > maxValueBytes) {
                throw new RequestRejectedException(
                        BodyReader.tooLarge(
                                        "the value of '" + part.key() + "'", "value", maxValueBytes)
                                .withKey(part.key()));
            }
            totalBytes += bytes;
        }
        if (totalBytes > TransactionRequest.MAX_BYTES) {
            throw new RequestRejectedException(
                    tooLarge("the new values", TransactionRequest.MAX_BYTES));
        }
        return parts;
    }

    /** The keys of a snapshot, in the order of the body. */
    public static List<Key> parseSnapshotKeys(byte[] body) {
        return read(body, KeyEntry.SNAPSHOT_FIELDS, (_, _) -> Value.NEVER).stream()
                .map(Part::key)
                .toList();
    }

    public static Problem tooLarge(String values, int limitBytes) {
        return Problem.of(
                        ProblemCode.VALUE_TOO_LARGE,
                        values + " are too large together: at most " + limitBytes + " bytes")
                .with("limit", limitBytes);
    }

    private static List<Part> read(
            byte[] body,
            List<String> allowedFields,
            ToLongBiFunction<Expiry, String> resolveExpiry) {
        try (JsonParser parser = Json.parser(body)) {
            // The parser also accepts UTF-16, but then has no byte offsets.
            if (parser.nextToken() != JsonToken.START_OBJECT
                    || parser.currentTokenLocation().getByteOffset() < 0) {
                throw RequestRejectedException.badRequest(
                        "the body must be a JSON object in UTF-8");
            }
            List<Part> parts = List.of();
            while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
                String name = parser.currentName();
                if (!name.equals("keys")
                        || !parts.isEmpty()
                        || parser.nextToken() != JsonToken.START_ARRAY) {
                    throw RequestRejectedException.badRequest(
                            "the body has '"
                                    + name
                                    + "', but must have one array 'keys' and nothing else");
                }
                parts = entries(parser, body, allowedFields, resolveExpiry);
            }
            if (parser.nextToken() != null) {
                throw RequestRejectedException.badRequest(
                        "the body is not JSON: unexpected text follows the object");
            }
            if (parts.isEmpty()) {
                throw wrongCount(0);
            }
            return parts;
        } catch (JacksonException e) {
            throw Json.notJson(e);
        }
    }

    private static List<Part> entries(
            JsonParser parser,
            byte[] body,
            List<String> allowedFields,
            ToLongBiFunction<Expiry, String> resolveExpiry) {
        Map<Key, Part> parts = new LinkedHashMap<>();
        int count = 0;
        for (; parser.nextToken() != JsonToken.END_ARRAY; count++) {
            if (count >= TransactionRequest.MAX_KEYS) {
                parser.skipChildren();
                continue;
            }
            Part part =
                    KeyEntry.read("keys[" + count + "]", allowedFields, parser, body)
                            .toTransactionPart(resolveExpiry);
            if (parts.put(part.key(), part) != null) {
                throw RequestRejectedException.badRequest(
                        "keys["
                                + count
                                + "] repeats '"
                                + part.key()
                                + "', but each key may appear only once");
            }
        }
        if (count > TransactionRequest.MAX_KEYS) {
            throw wrongCount(count);
        }
        return List.copyOf(parts.values());
    }

    private static RequestRejectedException wrongCount(int count) {
        String detail =
                "the body names "
                        + count
                        + " keys, but must name 1 to "
                        + TransactionRequest.MAX_KEYS;
        return new RequestRejectedException(
                Problem.badRequest(detail).with("limit", TransactionRequest.MAX_KEYS));
    }
}
