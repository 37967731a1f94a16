package coterie.http.keys;

import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Finds where each request of a batch begins and ends, from brackets and quotes alone. A JSON
 * parser cannot continue after an error or an exceeded limit, so each request needs its own to fail
 * alone.
 */
final class BatchSplitter {

    /**
     * The bytes of one request.
     *
     * @param location identifies the request in error messages
     */
    record Slice(String location, int offset, int length) {}

    private final byte[] body;
    private final List<Slice> slices = new ArrayList<>();
    private int position;
    private int line = 1;

    private BatchSplitter(byte[] body, int start) {
        this.body = body;
        advanceTo(start);
    }

    /**
     * @param isNdjson whether the body is newline-delimited JSON
     * @throws RequestRejectedException if the requests cannot be told apart, or are too many
     */
    static List<Slice> split(byte[] body, boolean isNdjson) {
        List<Slice> slices = findSlices(body, isNdjson);
        if (slices.isEmpty()) {
            throw RequestRejectedException.badRequest(
                    "the batch has no request, but must have 1 to " + BatchRoute.MAX_REQUESTS);
        }
        return slices;
    }

    private static List<Slice> findSlices(byte[] body, boolean isNdjson) {
        try (JsonParser parser = Json.parser(body)) {
            skipToRequests(parser, isNdjson);
            BatchSplitter splitter = new BatchSplitter(body, offset(parser));
            return isNdjson ? splitter.splitSequence() : splitter.splitDocument();
        } catch (JacksonException e) {
            throw Json.notJson(e);
        }
    }

    /** Moves a new parser to just before the first request. */
    static void skipToRequests(JsonParser parser, boolean isNdjson) {
        // The parser also accepts UTF-16, but then has no byte offsets.
        if (offset(parser) < 0) {
            throw RequestRejectedException.badRequest("the body must be in UTF-8");
        }
        require(
                isNdjson
                        || (parser.nextToken() == JsonToken.START_OBJECT
                                && "requests".equals(parser.nextName())
                                && parser.nextToken() == JsonToken.START_ARRAY));
    }

    /** Identifies a request in error messages. */
    static String location(boolean isNdjson, int index, int line) {
        return isNdjson ? "line " + line : "requests[" + index + "] in line " + line;
    }

    private static int offset(JsonParser parser) {
        return (int) parser.currentLocation().getByteOffset();
    }

    /** Objects may share a line or span several. If that fails, each line is one request. */
    private List<Slice> splitSequence() {
        int start = position;
        while (skipWhitespace()) {
            int end = body[position] == '{' ? endOfValue() : -1;
            if (end < 0) {
                return new BatchSplitter(body, start).splitLines(unclearEnd());
            }
            add(true, end);
        }
        return slices;
    }

    private List<Slice> splitLines(RequestRejectedException unclearEnd) {
        while (skipWhitespace()) {
            // An indented line may be a value within a request, and must not run as one.
            if (line > 1 && body[position - 1] != '\n') {
                throw unclearEnd;
            }
            int end = position;
            while (end < body.length && body[end] != '\n') {
                end++;
            }
            add(true, end);
        }
        return slices;
    }

    private List<Slice> splitDocument() {
        if (!skip(']')) {
            do {
                int end = skipWhitespace() ? endOfValue() : -1;
                if (end <= position) {
                    throw unclearEnd();
                }
                add(false, end);
            } while (skip(','));
            if (!skip(']')) {
                throw notJson("a ',' or ']' is missing");
            }
        }
        require(skip('}') && !skipWhitespace());
        return slices;
    }

    /** The end of the value at the position, or -1 if its brackets or quotes do not match. */
    private int endOfValue() {
        int depth = 0;
        boolean mayOpen = true;
        for (int i = position; i < body.length; i++) {
            byte next = body[i];
            if (next == '"') {
                i = closingQuote(i);
                if (i < 0) {
                    return -1;
                }
            } else if (next == '{' || next == '[') {
                if (!mayOpen && body[i - 1] == '\n') {
                    return -1; // the next request has begun
                }
                depth++;
            } else if (depth == 0 && (next == ',' || next == '}' || next == ']')) {
                return i;
            } else if ((next == '}' || next == ']') && --depth == 0) {
                return i + 1;
            }
            mayOpen = isWhitespace(next) ? mayOpen : next == ':' || next == ',' || next == '[';
        }
        return -1;
    }

    /** Returns -1 if the string does not end in its line. */
    private int closingQuote(int openingQuote) {
        boolean isEscaped = false;
        for (int i = openingQuote + 1; i < body.length && body[i] != '\n'; i++) {
            if (body[i] == '"' && !isEscaped) {
                return i;
            }
            isEscaped = body[i] == '\\' && !isEscaped;
        }
        return -1;
    }

    private void add(boolean isNdjson, int end) {
        String location = location(isNdjson, slices.size(), line);
        if (slices.size() == BatchRoute.MAX_REQUESTS) {
            throw new RequestRejectedException(
                    Problem.of(
                                    ProblemCode.VALUE_TOO_LARGE,
                                    location
                                            + " exceeds the limit of "
                                            + BatchRoute.MAX_REQUESTS
                                            + " requests in a batch")
                            .with("limit", BatchRoute.MAX_REQUESTS));
        }
        slices.add(new Slice(location, position, end - position));
        advanceTo(end);
    }

    /** Skips whitespace and then the character, and returns whether it was there. */
    private boolean skip(char expected) {
        boolean isThere = skipWhitespace() && body[position] == expected;
        position += isThere ? 1 : 0;
        return isThere;
    }

    /** Returns whether anything follows. */
    private boolean skipWhitespace() {
        while (position < body.length && isWhitespace(body[position])) {
            advanceTo(position + 1);
        }
        return position < body.length;
    }

    private void advanceTo(int end) {
        for (; position < end; position++) {
            line += body[position] == '\n' ? 1 : 0;
        }
    }

    private static boolean isWhitespace(byte next) {
        return next == ' ' || next == '\n' || next == '\r' || next == '\t';
    }

    private RequestRejectedException unclearEnd() {
        return notJson("a request is missing, or its brackets or quotes do not match");
    }

    private RequestRejectedException notJson(String reason) {
        return RequestRejectedException.badRequest(
                "the body is not JSON: in line " + line + ", " + reason);
    }

    private static void require(boolean isWellFormed) {
        if (!isWellFormed) {
            throw RequestRejectedException.badRequest(
                    "the body must be one object with only the array 'requests'; for one request"
                            + " per line, send Content-Type: "
                            + BatchRoute.NDJSON_TYPE);
        }
    }
}
