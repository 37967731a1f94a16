package coterie.client;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** A node's HTTP response. Not thread-safe. */
public final class Response {

    private final HttpResponse<InputStream> httpResponse;
    private final Duration timeout;
    private final boolean isRead;

    /** Null unless an earlier attempt may have applied. */
    private final @Nullable String earlierFailures;

    private byte @Nullable [] body;
    private volatile boolean hasStalled;

    Response(
            HttpResponse<InputStream> httpResponse,
            Duration timeout,
            boolean isRead,
            @Nullable String earlierFailures) {
        this.httpResponse = httpResponse;
        this.timeout = timeout;
        this.isRead = isRead;
        this.earlierFailures = earlierFailures;
    }

    /** The HTTP status. */
    public int status() {
        return httpResponse.statusCode();
    }

    /** The first value of a header, or null. */
    public @Nullable String header(String name) {
        String own =
                httpResponse instanceof ReceivedResponse received
                        ? received.entryHeaders().get(name)
                        : null;
        return own != null ? own : httpResponse.headers().firstValue(name).orElse(null);
    }

    /** The whole body. For a response of {@link Coterie#open}, this blocks until it has arrived. */
    public byte[] body() {
        if (body != null) {
            return body;
        }
        if (httpResponse.body() instanceof ByteArrayInputStream complete) {
            body = complete.readAllBytes();
            return body;
        }
        boolean hasBody = !httpResponse.request().method().equals("HEAD");
        long length =
                hasBody ? httpResponse.headers().firstValueAsLong("Content-Length").orElse(-1) : 0;
        try (DataInputStream in = new DataInputStream(stream())) {
            byte[] bytes = length < 0 ? in.readAllBytes() : new byte[Math.toIntExact(length)];
            if (length >= 0) {
                in.readFully(bytes);
            }
            // Reads to the end, because closing the stream earlier would also close the connection.
            in.transferTo(OutputStream.nullOutputStream());
            body = bytes;
            return bytes;
        } catch (IOException e) {
            throw CoterieException.unreachable(truncationMessage(), e, !isRead);
        }
    }

    private String truncationMessage() {
        return httpResponse.uri().getScheme()
                + "://"
                + httpResponse.uri().getRawAuthority()
                + (hasStalled
                        ? ": the rest of the response did not arrive in time"
                        : ": the response is truncated");
    }

    /**
     * The body as it arrives, instead of {@link #body}. A read fails after the client's timeout.
     */
    public InputStream stream() {
        InputStream raw = httpResponse.body();
        return raw instanceof ByteArrayInputStream
                ? raw
                : new FilterInputStream(raw) {
                    @Override
                    public int read() throws IOException {
                        byte[] one = new byte[1];
                        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
                    }

                    @Override
                    public int read(byte[] bytes, int from, int length) throws IOException {
                        CompletableFuture<Boolean> read = new CompletableFuture<>();
                        var _ =
                                read.completeOnTimeout(
                                                false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                                        .thenAccept(isInTime -> {
                                            if (!isInTime) {
                                                hasStalled = true;
                                                closeUnchecked(raw);
                                            }
                                        });
                        try {
                            return raw.read(bytes, from, length);
                        } catch (IOException e) {
                            throw new IOException(truncationMessage(), e);
                        } finally {
                            read.complete(true);
                        }
                    }
                };
    }

    /** Frees the connection of a response that nobody will read. */
    void discard() {
        closeUnchecked(httpResponse.body());
    }

    static void closeUnchecked(InputStream in) {
        try {
            in.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The body as JSON, or a missing node if it is not JSON. */
    public JsonNode json() {
        try {
            return DocumentCodec.JSON.readTree(body());
        } catch (JacksonException notJson) {
            return MissingNode.getInstance();
        }
    }

    /**
     * Returns this response if it is not an error.
     *
     * @throws CoterieException if it is an error
     */
    public Response successful() {
        // Nodes never redirect, so a redirect comes from a proxy and means that the request did not
        // reach a node.
        if (status() > 300 && status() != 304) {
            throw problem();
        }
        return this;
    }

    /** The JSON object of a successful response. Another server's page must not read as empty. */
    JsonNode document() {
        JsonNode document = successful().json();
        if (!document.isObject()) {
            String detail = httpResponse.uri() + " did not return a JSON object; check the URL";
            throw new CoterieException(status(), "http-" + status(), detail, !isRead, null);
        }
        return document;
    }

    /** The number in the successful response to a write. */
    long integer() {
        JsonNode number = successful().json();
        if (!number.isIntegralNumber() || !number.canConvertToLong()) {
            String detail = httpResponse.uri() + " did not return a 64-bit integer";
            throw new CoterieException(status(), "http-" + status(), detail, true, null);
        }
        return number.longValue();
    }

    /** Whether this is a node's 404 about a key, and not one about the path, or a proxy's. */
    boolean isAbsent() {
        if (status() != 404 || !problem().code().equals("not-found")) {
            return false;
        }
        return isMissingKey() || json().has("key");
    }

    boolean isPartial() {
        return header("Coterie-Partial") != null || header("Coterie-Partial-Read") != null;
    }

    /** Like {@link #isAbsent}, for the response to a HEAD request, which has no body. */
    boolean isMissingKey() {
        return status() == 404 && header("Coterie-Coordinator") != null;
    }

    boolean wasRequestedWith(String header, String value) {
        return httpResponse.request().headers().allValues(header).contains(value);
    }

    boolean earlierAttemptMayHaveApplied() {
        return earlierFailures != null;
    }

    @Nullable String earlierFailures() {
        return earlierFailures;
    }

    Duration retryAfter() {
        String seconds = header("Retry-After");
        return seconds != null && seconds.matches("[0-9]{1,9}")
                ? Duration.ofSeconds(Long.parseLong(seconds))
                : Duration.ZERO;
    }

    CoterieException problem() {
        CoterieException problem =
                CoterieException.of(status(), json(), isRead, earlierAttemptMayHaveApplied())
                        .resentAfter(earlierFailures);
        problem.setRetryAfter(retryAfter());
        return problem;
    }

    /** The error of this attempt alone. */
    CoterieException ownProblem() {
        return CoterieException.of(status(), json(), isRead, false);
    }
}
