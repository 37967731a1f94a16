package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ServerResponse;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An incremental parser of consecutive HTTP/1.1 responses. It keeps only the status, body length,
 * causal context and problem code.
 *
 * <p>The generator shares its cores with the servers under test, so the cost per response is kept
 * low. Bodies are skipped without copying, except for the first bytes of an error, and header names
 * are compared in place.
 */
final class ResponseParser {
    /** The longest status line, header or chunk size that is read, in bytes. */
    static final int MAX_LINE_BYTES = 16 * 1024;

    /**
     * How many bytes of an error's body are kept. The problem type is near the start of the body.
     */
    static final int PROBLEM_BYTES = 512;

    private static final byte[] CONTENT_LENGTH = ascii("content-length");
    private static final byte[] TRANSFER_ENCODING = ascii("transfer-encoding");
    private static final byte[] CONTEXT = ascii("coterie-context");
    private static final byte[] CONNECTION = ascii("connection");
    private static final byte[] HTTP_1_1 = ascii("http/1.1");
    private static final String PROBLEM_TYPE = "urn:coterie:problem:";
    private static final int MIN_ERROR_STATUS = 400;

    private enum State {
        STATUS_LINE,
        HEADERS,
        BODY,
        CHUNK_SIZE,
        CHUNK,
        CHUNK_END,
        TRAILERS,
        COMPLETE
    }

    /** Receives the body in pieces, without its chunk framing. */
    interface BodyListener {
        void accept(byte[] bytes, int from, int to);
    }

    private final BodyListener bodyListener;
    private State state = State.STATUS_LINE;
    private byte[] partialLine = new byte[256];
    private int partialLength;
    private int status;
    private long remaining;
    private long bodyBytes;
    private boolean chunked;
    private boolean closesConnection;
    private @Nullable String context;
    private final byte[] problem = new byte[PROBLEM_BYTES];
    private int problemLength;

    ResponseParser() {
        this((_, _, _) -> {});
    }

    ResponseParser(BodyListener bodyListener) {
        this.bodyListener = bodyListener;
    }

    /** Prepares for the next response. */
    void reset() {
        state = State.STATUS_LINE;
        partialLength = 0;
        resetHeaders();
        closesConnection = false;
        bodyBytes = 0;
        problemLength = 0;
    }

    /**
     * Consumes bytes of the response.
     *
     * @return the index after the last consumed byte; below {@code to} only if the response is
     *     complete
     * @throws MalformedResponse if the bytes are not in the supported subset of HTTP/1.1
     */
    int feed(byte[] bytes, int from, int to) throws MalformedResponse {
        int position = from;
        while (position < to && state != State.COMPLETE) {
            position =
                    state == State.BODY || state == State.CHUNK
                            ? skipBody(bytes, position, to)
                            : feedLine(bytes, position, to);
        }
        return position;
    }

    boolean isComplete() {
        return state == State.COMPLETE;
    }

    /** Returns the parsed response, which must be complete. */
    ServerResponse response() {
        return new ServerResponse(
                status, bodyBytes, context, status < MIN_ERROR_STATUS ? null : problemCode());
    }

    /** Whether the server closes the connection after this response. */
    boolean closesConnection() {
        return closesConnection;
    }

    private int skipBody(byte[] bytes, int from, int to) {
        int consumed = (int) Math.min(to - from, remaining);
        if (status >= MIN_ERROR_STATUS) {
            int copied = Math.min(consumed, PROBLEM_BYTES - problemLength);
            System.arraycopy(bytes, from, problem, problemLength, copied);
            problemLength += copied;
        }
        bodyListener.accept(bytes, from, from + consumed);
        bodyBytes += consumed;
        remaining -= consumed;
        if (remaining == 0) {
            state = state == State.BODY ? State.COMPLETE : State.CHUNK_END;
        }
        return from + consumed;
    }

    private int feedLine(byte[] bytes, int from, int to) throws MalformedResponse {
        int end = from;
        while (end < to && bytes[end] != '\n') {
            end++;
        }
        if (partialLength + end - from > MAX_LINE_BYTES) {
            throw new MalformedResponse("a line is longer than " + MAX_LINE_BYTES + " bytes");
        }
        if (end == to) {
            keepPartialLine(bytes, from, end);
            return to;
        }
        if (partialLength == 0) {
            parseLine(bytes, from, trimCarriageReturn(bytes, from, end));
        } else {
            keepPartialLine(bytes, from, end);
            int length = trimCarriageReturn(partialLine, 0, partialLength);
            partialLength = 0;
            parseLine(partialLine, 0, length);
        }
        return end + 1;
    }

    private void keepPartialLine(byte[] bytes, int from, int to) {
        int length = partialLength + to - from;
        if (length > partialLine.length) {
            partialLine = Arrays.copyOf(partialLine, Math.max(length, 2 * partialLine.length));
        }
        System.arraycopy(bytes, from, partialLine, partialLength, to - from);
        partialLength = length;
    }

    private static int trimCarriageReturn(byte[] bytes, int from, int end) {
        return end > from && bytes[end - 1] == '\r' ? end - 1 : end;
    }

    private void parseLine(byte[] bytes, int from, int to) throws MalformedResponse {
        switch (state) {
            case STATUS_LINE -> parseStatusLine(bytes, from, to);
            case HEADERS -> {
                if (from == to) {
                    onHeadersEnd();
                } else {
                    parseHeader(bytes, from, to);
                }
            }
            case CHUNK_SIZE -> {
                remaining = parseNumber(bytes, from, to, 16);
                state = remaining == 0 ? State.TRAILERS : State.CHUNK;
            }
            case CHUNK_END -> state = State.CHUNK_SIZE;
            case TRAILERS -> state = from == to ? State.COMPLETE : State.TRAILERS;
            case BODY, CHUNK, COMPLETE ->
                    throw new IllegalStateException("unexpected line in state " + state);
        }
    }

    private void parseStatusLine(byte[] bytes, int from, int to) throws MalformedResponse {
        int statusStart = from + HTTP_1_1.length + 1;
        if (to < statusStart + 3 || !startsWith(bytes, from, to, HTTP_1_1)) {
            throw new MalformedResponse("invalid status line: " + text(bytes, from, to));
        }
        status = (int) parseNumber(bytes, statusStart, statusStart + 3, 10);
        state = State.HEADERS;
    }

    private void parseHeader(byte[] bytes, int from, int to) throws MalformedResponse {
        if (isHeader(bytes, from, to, CONTENT_LENGTH)) {
            int start = valueStart(bytes, from + CONTENT_LENGTH.length + 1, to);
            remaining = parseNumber(bytes, start, to, 10);
        } else if (isHeader(bytes, from, to, CONTEXT)) {
            context = text(bytes, valueStart(bytes, from + CONTEXT.length + 1, to), to);
        } else if (isHeader(bytes, from, to, TRANSFER_ENCODING)) {
            chunked = true;
        } else if (isHeader(bytes, from, to, CONNECTION)) {
            closesConnection = text(bytes, from, to).endsWith("close");
        }
    }

    private void onHeadersEnd() {
        if (status / 100 == 1) {
            state = State.STATUS_LINE;
            resetHeaders();
        } else if (chunked) {
            state = State.CHUNK_SIZE;
        } else {
            state = remaining == 0 ? State.COMPLETE : State.BODY;
        }
    }

    private void resetHeaders() {
        remaining = 0;
        chunked = false;
        context = null;
    }

    private @Nullable String problemCode() {
        String text = text(problem, 0, problemLength);
        int type = text.indexOf(PROBLEM_TYPE);
        if (type < 0) {
            return null;
        }
        int start = type + PROBLEM_TYPE.length();
        int end = text.indexOf('"', start);
        return end < 0 ? null : text.substring(start, end);
    }

    private static boolean isHeader(byte[] bytes, int from, int to, byte[] name) {
        return from + name.length < to
                && bytes[from + name.length] == ':'
                && startsWith(bytes, from, to, name);
    }

    /**
     * Compares case-insensitively by setting bit 0x20. Every byte of {@code lowerCase} must have
     * that bit set, as lower-case letters, digits, '-', '.' and '/' do.
     */
    private static boolean startsWith(byte[] bytes, int from, int to, byte[] lowerCase) {
        if (to - from < lowerCase.length) {
            return false;
        }
        for (int i = 0; i < lowerCase.length; i++) {
            if ((bytes[from + i] | 0x20) != lowerCase[i]) {
                return false;
            }
        }
        return true;
    }

    private static int valueStart(byte[] bytes, int from, int to) {
        int position = from;
        while (position < to && bytes[position] == ' ') {
            position++;
        }
        return position;
    }

    private static long parseNumber(byte[] bytes, int from, int to, int radix)
            throws MalformedResponse {
        long number = 0;
        int position = from;
        while (position < to && bytes[position] != ';' && bytes[position] != ' ') {
            int digit = Character.digit(bytes[position], radix);
            if (digit < 0 || number > Integer.MAX_VALUE) {
                throw new MalformedResponse(
                        "invalid or too large number: " + text(bytes, from, to));
            }
            number = number * radix + digit;
            position++;
        }
        if (position == from) {
            throw new MalformedResponse("a number is missing");
        }
        return number;
    }

    private static String text(byte[] bytes, int from, int to) {
        return new String(bytes, from, to - from, StandardCharsets.ISO_8859_1);
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
