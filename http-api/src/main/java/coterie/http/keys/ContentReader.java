package coterie.http.keys;

import coterie.http.edge.BodyReader;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.RequestRejectedException;
import coterie.storage.version.Content;
import io.vertx.core.http.HttpHeaders;
import java.util.function.BiConsumer;

/** Reads the value and content type of a write request. */
public final class ContentReader {

    static final String DEFAULT_CONTENT_TYPE = "application/octet-stream";
    static final int MAX_CONTENT_TYPE_LENGTH = 255;

    private final int maxValueBytes;

    public ContentReader(int maxValueBytes) {
        this.maxValueBytes = maxValueBytes;
    }

    int maxValueBytes() {
        return maxValueBytes;
    }

    /**
     * Reads the request body as a value.
     *
     * @param onContent receives the value and its reader, which must be released once the value has
     *     been handled
     * @throws RequestRejectedException if the body is encoded or partial, or its content type is
     *     invalid
     */
    void read(HttpExchange exchange, BiConsumer<Content, BodyReader> onContent) {
        String contentType = contentType(exchange);
        BodyReader.readAndRetain(
                exchange,
                maxValueBytes,
                (body, reader) -> onContent.accept(new Content(contentType, body), reader));
    }

    private static String contentType(HttpExchange exchange) {
        String encoding = exchange.headers().get(HttpHeaders.CONTENT_ENCODING);
        if (encoding != null && !encoding.equalsIgnoreCase("identity")) {
            throw RequestRejectedException.badRequest(
                    "Content-Encoding is '"
                            + encoding
                            + "', but values are stored unchanged: only identity is allowed");
        }
        if (exchange.headers().contains(HttpHeaders.CONTENT_RANGE)) {
            throw RequestRejectedException.badRequest(
                    "Content-Range is not supported: a value is always written whole");
        }
        String type = exchange.headers().get(HttpHeaders.CONTENT_TYPE);
        if (type == null || type.isEmpty()) {
            return DEFAULT_CONTENT_TYPE;
        }
        // A leading NUL marks the entries of maps internally, and an HTTP/2 header can contain one.
        if (type.charAt(0) == 0) {
            throw RequestRejectedException.badRequest(
                    "Content-Type must not begin with a NUL character");
        }
        if (type.length() > MAX_CONTENT_TYPE_LENGTH) {
            throw RequestRejectedException.badRequest(
                    "Content-Type has "
                            + type.length()
                            + " characters, but at most "
                            + MAX_CONTENT_TYPE_LENGTH
                            + " are allowed");
        }
        return type;
    }
}
