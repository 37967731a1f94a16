package coterie.http.keys.body;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.StrongRequest;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.RequestRejectedException;
import coterie.storage.version.Content;
import io.vertx.core.http.HttpHeaders;
import java.util.function.BiConsumer;

/** Reads the value and content type of a write request. */
public final class ContentReader {

    static final String DEFAULT_CONTENT_TYPE = "application/octet-stream";
    static final int MAX_CONTENT_TYPE_LENGTH = 255;

    private final int maxValueBytes;
    private final boolean isTypeEncoded;

    public ContentReader(int maxValueBytes) {
        this(maxValueBytes, false);
    }

    private ContentReader(int maxValueBytes, boolean isTypeEncoded) {
        this.maxValueBytes = maxValueBytes;
        this.isTypeEncoded = isTypeEncoded;
    }

    /**
     * Reads a strong key's value that may have been written under a higher limit. Its content type
     * is percent-encoded, because HTTP clients alter headers that are not ASCII.
     */
    public static ContentReader forStrongRestore(int maxValueBytes) {
        // A message may hold the value together with a transaction's intent and other keys.
        return new ContentReader(
                Math.min(
                        StrongRequest.MAX_VALUE_BYTES,
                        RestoreBody.maxRecordBytes(maxValueBytes) / 4),
                true);
    }

    public int maxValueBytes() {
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
    public void read(HttpExchange exchange, BiConsumer<Content, BodyReader> onContent) {
        String contentType = contentType(exchange);
        BodyReader.readUnparsed(
                exchange,
                maxValueBytes,
                (body, reader) -> onContent.accept(new Content(contentType, body), reader));
    }

    private String contentType(HttpExchange exchange) {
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
        return isTypeEncoded
                ? requireStorableType(
                        new String(
                                PercentEncoding.decodeText(type.getBytes(UTF_8), "Content-Type"),
                                UTF_8))
                : requireValidType(type);
    }

    /** Checks a content type that did not arrive as a header, but will be returned as one. */
    static String requireStorableType(String type) {
        if (type.isEmpty() || type.chars().anyMatch(c -> c > 0xFF || c == '\r' || c == '\n')) {
            throw RequestRejectedException.badRequest(
                    "the content type " + KeyEntry.quote(type) + " must be one line of Latin-1");
        }
        return requireValidType(type);
    }

    private static String requireValidType(String type) {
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
