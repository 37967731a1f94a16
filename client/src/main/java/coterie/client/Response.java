package coterie.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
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

/** A node's HTTP response. Not thread-safe. */
public final class Response {

    private final HttpResponse<InputStream> answer;
    private final Duration patience;
    private final boolean isToRead;
    private final boolean followsDoubt;
    private byte @Nullable [] body;
    private volatile boolean hasStalled;

    /**
     * @param followsDoubt whether an earlier sending of the request may have taken effect
     */
    Response(
            HttpResponse<InputStream> answer,
            Duration patience,
            boolean isToRead,
            boolean followsDoubt) {
        this.answer = answer;
        this.patience = patience;
        this.isToRead = isToRead;
        this.followsDoubt = followsDoubt;
    }

    public int status() {
        return answer.statusCode();
    }

    public @Nullable String header(String name) {
        return answer.headers().firstValue(name).orElse(null);
    }

    /** Where its length is known, a long body takes no more memory than that. */
    public byte[] body() {
        if (body != null) {
            return body;
        }
        boolean hasBody = !answer.request().method().equals("HEAD");
        long length = hasBody ? answer.headers().firstValueAsLong("Content-Length").orElse(-1) : 0;
        try (DataInputStream in = new DataInputStream(stream())) {
            byte[] all = length < 0 ? in.readAllBytes() : new byte[Math.toIntExact(length)];
            if (length >= 0) {
                in.readFully(all);
            }
            // A stream that is closed before its end takes the connection with it.
            in.transferTo(OutputStream.nullOutputStream());
            body = all;
            return all;
        } catch (IOException e) {
            throw CoterieException.unreachable(truncated(), e, !isToRead);
        }
    }

    private String truncated() {
        return answer.uri().getScheme()
                + "://"
                + answer.uri().getRawAuthority()
                + (hasStalled
                        ? ": the rest of the response did not arrive in time"
                        : ": the response is truncated");
    }

    /**
     * The body as it comes, in the place of {@link #body}. It fails where the node falls silent.
     */
    public InputStream stream() {
        InputStream raw = answer.body();
        return raw instanceof ByteArrayInputStream
                ? raw
                : new FilterInputStream(raw) {
                    @Override
                    public int read(byte[] bytes, int from, int length) throws IOException {
                        CompletableFuture<Boolean> read = new CompletableFuture<>();
                        var unused =
                                read.completeOnTimeout(
                                                false, patience.toMillis(), TimeUnit.MILLISECONDS)
                                        .thenAccept(isInTime -> {
                                            if (!isInTime) {
                                                hasStalled = true;
                                                giveUp(raw);
                                            }
                                        });
                        try {
                            return raw.read(bytes, from, length);
                        } catch (IOException e) {
                            throw new IOException(truncated(), e);
                        } finally {
                            read.complete(true);
                        }
                    }
                };
    }

    private static void giveUp(InputStream in) {
        try {
            in.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The body as JSON; a missing node where it is none. */
    public JsonNode json() {
        try {
            return DocumentCodec.JSON.readTree(body());
        } catch (IOException notJson) {
            return MissingNode.getInstance();
        }
    }

    /**
     * This response, unless it is a problem.
     *
     * @throws CoterieException where it is one
     */
    public Response successful() {
        // Nodes never redirect, so a request that a proxy redirects has not reached one.
        if (status() > 300 && status() != 304) {
            throw problem();
        }
        return this;
    }

    /** Whether Coterie itself, and no proxy before it, says that there is nothing. */
    boolean isAbsent() {
        return status() == 404 && problem().code().equals("not-found");
    }

    CoterieException problem() {
        JsonNode document = json();
        String type = document.path("type").asText();
        String prefix = "urn:coterie:problem:";
        String code =
                type.startsWith(prefix) ? type.substring(prefix.length()) : "http-" + status();
        boolean didNothing =
                document.has("outcome")
                        ? document.get("outcome").asText().equals("not-applied")
                        : status() < 500
                                || code.equals("not-ready")
                                || code.equals("insufficient-storage");
        // A condition is judged after the request's id, so its failure speaks for all sendings.
        boolean isOpen = !isToRead && (!didNothing || (followsDoubt && status() != 412));
        return new CoterieException(
                status(),
                code,
                document.path("detail").asText("the response is not a Coterie problem document"),
                isOpen,
                null);
    }
}
