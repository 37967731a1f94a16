package coterie.http.keys.body;

import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Json;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * One request of a multiplexed batch. The batch's body is a <em>frame</em>: one line with a JSON
 * array of such requests, followed by their bodies.
 */
public final class MultiplexedRequest {

    public static final int MAX_REQUESTS = 64;

    private static final String PATH_PREFIX = "/v1/kv/";
    private static final byte[] NO_BODY = {};

    /** A string field of a request. Those after the path are HTTP headers. */
    public enum Field {
        METHOD,
        PATH,
        COTERIE_CONTEXT,
        COTERIE_OVERWRITE,
        COTERIE_ATTEMPT,
        CONTENT_TYPE,
        COTERIE_TTL,
        COTERIE_EXPIRES;

        private static final List<Field> ALL = List.of(values());

        private final String label = name().toLowerCase(Locale.ROOT).replace('_', '-').intern();

        private static @Nullable Field named(String label) {
            for (Field field : ALL) {
                if (field.label.equals(label)) {
                    return field;
                }
            }
            return null;
        }

        private boolean appliesTo(ApiOperation operation) {
            return switch (this) {
                case METHOD, PATH, COTERIE_CONTEXT -> true;
                case COTERIE_OVERWRITE, COTERIE_ATTEMPT -> operation != ApiOperation.GET;
                case CONTENT_TYPE, COTERIE_TTL, COTERIE_EXPIRES -> operation == ApiOperation.PUT;
            };
        }

        @Override
        public String toString() {
            return label;
        }
    }

    private final int index;
    private final Map<Field, String> fields = new EnumMap<>(Field.class);
    private @Nullable String invalidField;
    private int length;
    private byte[] body = NO_BODY;

    private MultiplexedRequest(int index) {
        this.index = index;
    }

    /**
     * Separates the requests of a frame. Their fields are validated later, so that an invalid
     * request fails alone.
     *
     * @throws RequestRejectedException if the requests cannot be told apart, or are too many
     */
    public static List<MultiplexedRequest> parseFrame(byte[] frame) {
        List<MultiplexedRequest> requests = new ArrayList<>();
        long offset;
        try (JsonParser parser = Json.parser(frame)) {
            requireFrame(parser.nextToken() == JsonToken.START_ARRAY);
            while (parser.nextToken() == JsonToken.START_OBJECT) {
                requests.add(read(requests.size(), parser));
            }
            // The parser also accepts UTF-16, but then has no byte offsets.
            offset = parser.currentLocation().getByteOffset();
            requireFrame(parser.currentToken() == JsonToken.END_ARRAY && !requests.isEmpty());
            requireFrame(offset > 0 && offset < frame.length && frame[(int) offset++] == '\n');
        } catch (JacksonException e) {
            throw Json.notJson(e);
        }
        long bodyBytes = 0;
        for (MultiplexedRequest request : requests) {
            bodyBytes += request.length;
        }
        if (bodyBytes != frame.length - offset) {
            throw RequestRejectedException.badRequest(
                    "the requests have a total length of %s, but %s bytes follow their line"
                            .formatted(bodyBytes, frame.length - offset));
        }
        for (MultiplexedRequest request : requests) {
            if (request.length > 0) {
                request.body =
                        Arrays.copyOfRange(frame, (int) offset, (int) offset + request.length);
                offset += request.length;
            }
        }
        return requests;
    }

    private static MultiplexedRequest read(int index, JsonParser parser) {
        if (index == MAX_REQUESTS) {
            throw new RequestRejectedException(
                    Problem.of(
                                    ProblemCode.VALUE_TOO_LARGE,
                                    "a multiplexed batch has at most " + MAX_REQUESTS + " requests")
                            .with("limit", MAX_REQUESTS));
        }
        MultiplexedRequest request = new MultiplexedRequest(index);
        for (String name; (name = parser.nextName()) != null; ) {
            JsonToken token = parser.nextToken();
            Field field = Field.named(name);
            if (name.equals("length")) {
                if (token != JsonToken.VALUE_NUMBER_INT || parser.getIntValue() < 0) {
                    throw request.invalid("has a length that is not a number of bytes");
                }
                request.length = parser.getIntValue();
            } else if (field != null
                    && token == JsonToken.VALUE_STRING
                    && request.field(field) == null) {
                request.fields.put(field, parser.getString());
            } else {
                request.invalidField = name;
                parser.skipChildren();
            }
        }
        return request;
    }

    private static void requireFrame(boolean isWellFormed) {
        if (!isWellFormed) {
            throw RequestRejectedException.badRequest(
                    "the body must begin with a JSON array of 1 to "
                            + MAX_REQUESTS
                            + " objects in UTF-8, followed by a line feed");
        }
    }

    public @Nullable String field(Field field) {
        return fields.get(field);
    }

    /** Returns {@link ApiOperation#OTHER} if the method is invalid. */
    public ApiOperation operation() {
        return switch (field(Field.METHOD)) {
            case "GET" -> ApiOperation.GET;
            case "PUT" -> ApiOperation.PUT;
            case "DELETE" -> ApiOperation.DELETE;
            case null, default -> ApiOperation.OTHER;
        };
    }

    /**
     * Returns the key in the path.
     *
     * @throws RequestRejectedException if the method or the path is invalid
     */
    public Key key() {
        String path = field(Field.PATH);
        if (operation() == ApiOperation.OTHER) {
            throw invalid("needs the method GET, PUT or DELETE");
        }
        if (path == null
                || !path.startsWith(PATH_PREFIX)
                || path.indexOf('/', PATH_PREFIX.length()) < 0
                || !isEscaped(path)) {
            throw invalid("needs a percent-encoded path /v1/kv/BUCKET/KEY, without a query");
        }
        return KeyPath.key(path);
    }

    private static boolean isEscaped(String path) {
        for (int i = 0; i < path.length(); i++) {
            char next = path.charAt(i);
            if (next <= ' ' || next > '~' || next == '?' || next == '#') {
                return false;
            }
        }
        return true;
    }

    /** Throws {@link RequestRejectedException} if a field or the body would have no effect. */
    public void rejectUnusedFields() {
        ApiOperation operation = operation();
        if (invalidField != null) {
            throw invalid(
                    "has %s, but may have only a length and the strings %s, each once"
                            .formatted(KeyEntry.quote(invalidField), Field.ALL));
        }
        for (Field field : Field.ALL) {
            if (field(field) != null && !field.appliesTo(operation)) {
                throw invalid("has " + field + ", which does not apply to " + field(Field.METHOD));
            }
        }
        if (length > 0 && operation != ApiOperation.PUT) {
            throw invalid("has a body, but only a PUT takes one");
        }
    }

    /** The value of a PUT. Its type must be valid in a header, because a read returns it as one. */
    public Content content() {
        String given = field(Field.CONTENT_TYPE);
        String type = given == null ? "" : given.strip();
        for (int i = 0; i < type.length(); i++) {
            if (type.charAt(i) != '\t' && (type.charAt(i) < ' ' || type.charAt(i) == 0x7F)) {
                throw invalid("has a control character in its content-type");
            }
        }
        return new Content(
                type.isEmpty()
                        ? ContentReader.DEFAULT_CONTENT_TYPE
                        : ContentReader.requireStorableType(type),
                body);
    }

    private RequestRejectedException invalid(String detail) {
        return RequestRejectedException.badRequest("request " + index + " " + detail);
    }
}
