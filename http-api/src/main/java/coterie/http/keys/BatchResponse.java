package coterie.http.keys;

import coterie.cluster.api.WriteOutcome;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.edge.StreamedResponse;
import coterie.http.edge.Subrequests;
import coterie.http.keys.body.ObjectDocument;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.ring.Key;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import tools.jackson.core.JsonGenerator;

/** Writes the results of a batch, as newline-delimited JSON or as one JSON document. */
final class BatchResponse implements Subrequests.Sink<KeyResult> {

    /** Results are collected up to this size, because each write is a system call. */
    private static final int FLUSH_THRESHOLD_BYTES = 32 * 1024;

    /**
     * Buffered results are also sent after this time, so that the client of a slow batch does not
     * time out.
     */
    private static final long FLUSH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final byte[] NOTHING = {};

    private final HttpExchange exchange;
    private final Runnable onReady;
    private final boolean isNdjson;
    private final StreamedResponse response;
    private final Runnable onEnd;
    private final Part part = new Part();
    private final JsonGenerator json;
    private long partStartNanos = System.nanoTime();
    private boolean isFirstResult = true;

    /** Whether a complete read of a value is written without its status, as an object document. */
    private boolean writesDocuments;

    /** The bytes rendered on the event loop since a worker last interrupted the sequence. */
    private long inlineBytes;

    /** While this is set, a worker owns {@link #part} and {@link #json}. */
    private boolean isRendering;

    private boolean isEndPending;

    /** The bytes that have not been sent yet. */
    private static final class Part extends ByteArrayOutputStream {
        byte[] take() {
            byte[] bytes = toByteArray();
            reset();
            // A buffer that grew for a large value would retain memory that no quota counts.
            if (buf.length > 2 * FLUSH_THRESHOLD_BYTES) {
                buf = new byte[2 * FLUSH_THRESHOLD_BYTES];
            }
            return bytes;
        }
    }

    /**
     * @param onReady called when further results may be accepted
     */
    BatchResponse(HttpExchange exchange, boolean isNdjson, Runnable onReady, Runnable onEnd) {
        this.exchange = exchange;
        this.onReady = onReady;
        this.isNdjson = isNdjson;
        this.response =
                new StreamedResponse(
                        exchange, isNdjson ? BatchRoute.NDJSON_TYPE : Json.CONTENT_TYPE, onReady);
        this.onEnd = onEnd;
        this.json = Json.generator(part);
    }

    /** Sends the first line of an export at once, so that the client can ask for the next page. */
    void beginExport(byte[] firstLine) {
        writesDocuments = true;
        part.writeBytes(firstLine);
        part.write('\n');
        send(part.take());
    }

    @Override
    public boolean isReady() {
        return !isRendering && !response.isFull();
    }

    @Override
    public void accept(int index, KeyResult result) {
        long bytes = result.bytes();
        inlineBytes += bytes;
        if (bytes < Offload.MIN_BYTES && inlineBytes < HttpExchange.CHUNK_BYTES) {
            send(render(result));
            return;
        }
        inlineBytes = 0;
        isRendering = true;
        Offload.run(
                exchange,
                Math.max(bytes, Offload.MIN_BYTES),
                bytes,
                () -> render(result),
                rendered -> {
                    isRendering = false;
                    exchange.runGuarded(() -> send(rendered.get()));
                    if (isEndPending) {
                        end();
                    } else {
                        onReady.run();
                    }
                });
    }

    private void send(byte[] bytes) {
        if (bytes.length > 0) {
            response.write(bytes);
        }
    }

    /** Buffers a result, and returns the bytes that are due to be sent, if any. */
    private byte[] render(KeyResult result) {
        json.writeRaw(isNdjson ? "" : isFirstResult ? "{\"results\":[" : ",");
        isFirstResult = false;
        write(result);
        json.writeRaw(isNdjson ? "\n" : "");
        long now = System.nanoTime();
        if (part.size() < FLUSH_THRESHOLD_BYTES && now - partStartNanos < FLUSH_INTERVAL_NANOS) {
            return NOTHING;
        }
        partStartNanos = now;
        json.flush();
        return part.take();
    }

    private void write(KeyResult result) {
        json.writeStartObject();
        if (!writesDocuments || result.siblings() == null || result.partialRead() != null) {
            json.writeNumberProperty("status", result.status());
        }
        Key key = result.key();
        if (key != null) {
            ObjectDocument.writeKey(key, json);
        }
        // The commands stop parsing at the context, so these fields precede it.
        if (result.partialRead() != null) {
            if (result.written() != null) {
                json.writeBooleanProperty("partial", true);
            }
            json.writeStringProperty("partialRead", Json.enumLabel(result.partialRead()));
        }
        if (result.context() != null) {
            json.writeStringProperty("context", result.context());
        }
        if (result.expiresAtMillis() != Value.NEVER) {
            json.writeStringProperty("expiresAt", Json.formatTime(result.expiresAtMillis()));
        }
        WriteOutcome.Written written = result.written();
        if (written != null && written.siblingCount() > 0) {
            json.writeNumberProperty("siblingCount", written.siblingCount());
        }
        Siblings siblings = result.siblings();
        if (siblings != null) {
            ObjectDocument.writeSiblings(siblings, true, json);
        }
        Problem problem = result.problem();
        if (problem != null) {
            json.writeName("problem");
            json.writeRawValue(new String(problem.toJson(), StandardCharsets.UTF_8));
        }
        json.writeEndObject();
    }

    @Override
    public void end() {
        if (isRendering) {
            isEndPending = true;
            return;
        }
        onEnd.run();
        try (json) {
            json.writeRaw(isNdjson ? "" : "]}");
        }
        response.end(part.toByteArray());
    }
}
