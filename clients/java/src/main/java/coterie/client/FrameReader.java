package coterie.client;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Reads the results of a multiplexed response as they arrive. A frame is one line with a JSON array
 * of results, followed by their bodies.
 */
final class FrameReader {

    /** Exceeds the largest contexts of a whole group. */
    static final int MAX_LINE_BYTES = 8 * 1024 * 1024;

    /** Far exceeds the JSON of the largest key that a node puts into a frame. */
    static final int MAX_BODY_BYTES = 4 * 1024 * 1024;

    /** A result without its body. */
    record Head(int index, int status, Map<String, String> headers, int length) {}

    private final InputStream in;
    private byte[] buffer = new byte[8 * 1024];
    private int start;
    private int end;

    FrameReader(InputStream in) {
        this.in = in;
    }

    /** Begins the next frame. The caller must then read each result's body, in this order. */
    List<Head> readHeads() throws IOException {
        int length = awaitLine();
        List<Head> heads = new ArrayList<>();
        try (JsonParser json = DocumentCodec.JSON.createParser(buffer, start, length)) {
            require(json.nextToken() == JsonToken.START_ARRAY);
            while (json.nextToken() == JsonToken.START_OBJECT) {
                heads.add(parseHead(json));
            }
            require(json.currentToken() == JsonToken.END_ARRAY && json.nextToken() == null);
        } catch (JacksonException e) {
            throw DocumentCodec.checked(e);
        }
        require(!heads.isEmpty());
        start += length + 1;
        return heads;
    }

    /** Returns the length of the line that begins at {@code start}. */
    private int awaitLine() throws IOException {
        for (int length = 0; ; length++) {
            if (start + length == end) {
                require(length < MAX_LINE_BYTES);
                fill();
            }
            if (buffer[start + length] == '\n') {
                return length;
            }
        }
    }

    private void fill() throws IOException {
        if (start > 0) {
            System.arraycopy(buffer, start, buffer, 0, end - start);
            end -= start;
            start = 0;
        } else if (end == buffer.length) {
            buffer = Arrays.copyOf(buffer, 2 * end);
        }
        int count = in.read(buffer, end, buffer.length - end);
        if (count <= 0) {
            throw new EOFException();
        }
        end += count;
    }

    private static Head parseHead(JsonParser json) throws IOException {
        int index = -1;
        int status = 0;
        int length = 0;
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String name = json.nextName(); name != null; name = json.nextName()) {
            JsonToken value = json.nextToken();
            switch (name) {
                case "index" -> index = json.getIntValue();
                case "status" -> status = json.getIntValue();
                case "length" -> length = json.getIntValue();
                default -> {
                    if (value == JsonToken.VALUE_STRING) {
                        headers.put(name, json.getString());
                    }
                    json.skipChildren();
                }
            }
        }
        require(index >= 0 && status >= 200 && status < 600);
        require(length >= 0 && length <= MAX_BODY_BYTES);
        return new Head(index, status, headers, length);
    }

    byte[] readBody(Head head) throws IOException {
        byte[] body = new byte[head.length()];
        int buffered = Math.min(body.length, end - start);
        System.arraycopy(buffer, start, body, 0, buffered);
        start += buffered;
        if (buffered + in.readNBytes(body, buffered, body.length - buffered) < body.length) {
            throw new EOFException();
        }
        return body;
    }

    static void require(boolean isWellFormed) throws IOException {
        if (!isWellFormed) {
            throw new IOException("a frame of the multiplexed response is malformed");
        }
    }
}
