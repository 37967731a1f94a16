package coterie.http.keys;

import coterie.http.edge.HttpExchange;
import coterie.http.edge.StreamedResponse;
import coterie.http.edge.Subrequests;
import coterie.http.keys.body.ObjectDocument;
import coterie.http.keys.body.RenderedMapCache;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.SerializableString;
import tools.jackson.core.io.SerializedString;

/**
 * Writes the results of a multiplexed batch. Those that are ready together form one frame: a line
 * with a JSON array of their statuses and headers, followed by their bodies.
 */
final class MultiplexedResponse implements Subrequests.Sink<KeyResult> {

    private static final SerializableString INDEX = new SerializedString("index");
    private static final SerializableString STATUS = new SerializedString("status");
    private static final SerializableString LENGTH = new SerializedString("length");
    private static final SerializableString CONTENT_TYPE = new SerializedString("content-type");

    /** The field of each response header. All these headers are constants. */
    private static final Map<String, SerializableString> FIELDS = new ConcurrentHashMap<>();

    private record Entry(int index, KeyResult result, @Nullable Content body) {}

    private final HttpExchange exchange;
    private final StreamedResponse response;
    private final RenderedMapCache renderedMaps;
    private final Runnable onEnd;
    private final List<Entry> frame = new ArrayList<>();
    private int bodyBytes;

    /**
     * @param onReady called when further results may be accepted
     */
    MultiplexedResponse(
            HttpExchange exchange,
            RenderedMapCache renderedMaps,
            Runnable onReady,
            Runnable onEnd) {
        this.exchange = exchange;
        this.response = new StreamedResponse(exchange, MultiplexedBatch.CONTENT_TYPE, onReady);
        this.renderedMaps = renderedMaps;
        this.onEnd = onEnd;
    }

    @Override
    public boolean isOrdered() {
        return false;
    }

    @Override
    public boolean isReady() {
        return !response.isFull();
    }

    @Override
    public void accept(int index, KeyResult result) {
        Entry entry = toEntry(index, result);
        frame.add(entry);
        bodyBytes += entry.body() == null ? 0 : entry.body().sizeBytes();
        if (bodyBytes >= HttpExchange.CHUNK_BYTES / 2) {
            flush();
        }
    }

    private Entry toEntry(int index, KeyResult result) {
        Problem problem = result.problem();
        Siblings stored = result.siblings();
        if (problem != null) {
            Key key = result.status() == 404 ? result.key() : null;
            byte[] document = (key == null ? problem : problem.withKey(key)).toJson();
            return new Entry(index, result, new Content(Problem.CONTENT_TYPE, document));
        }
        if (stored == null) {
            return new Entry(index, result, null);
        }
        Key key = Objects.requireNonNull(result.key());
        Siblings visible = renderedMaps.clientView(key, stored);
        Content value = ReadResponseWriter.singleValue(visible);
        if (value != null) {
            return new Entry(index, result.expiringAt(value.expiresAtMillis()), value);
        }
        byte[] document =
                ObjectDocument.toJson(
                        key, Objects.requireNonNull(result.context()), stored, visible);
        return new Entry(index, result, new Content(ObjectDocument.CONTENT_TYPE, document));
    }

    @Override
    public void flush() {
        if (!frame.isEmpty() && !exchange.isDone()) {
            if (!exchange.request().response().headWritten()) {
                // Without it, nginx would hold the early results until the last one has arrived.
                exchange.header("X-Accel-Buffering", "no");
            }
            response.write(takeFrame());
        }
    }

    @Override
    public void end() {
        onEnd.run();
        response.end(frame.isEmpty() ? new byte[0] : takeFrame());
    }

    private byte[] takeFrame() {
        byte[] line =
                Json.write(json -> {
                    json.writeStartArray();
                    for (Entry entry : frame) {
                        write(entry, json);
                    }
                    json.writeEndArray();
                });
        byte[] bytes = Arrays.copyOf(line, line.length + 1 + bodyBytes);
        int offset = line.length;
        bytes[offset++] = '\n';
        for (Entry entry : frame) {
            if (entry.body() != null) {
                byte[] body = entry.body().bytes();
                System.arraycopy(body, 0, bytes, offset, body.length);
                offset += body.length;
            }
        }
        frame.clear();
        bodyBytes = 0;
        return bytes;
    }

    private static void write(Entry entry, JsonGenerator json) {
        json.writeStartObject();
        json.writeName(INDEX);
        json.writeNumber(entry.index());
        json.writeName(STATUS);
        json.writeNumber(entry.result().status());
        for (Map.Entry<CharSequence, String> header : entry.result().headers()) {
            json.writeName(
                    FIELDS.computeIfAbsent(header.getKey().toString(), MultiplexedResponse::field));
            json.writeString(header.getValue());
        }
        if (entry.body() != null) {
            json.writeName(CONTENT_TYPE);
            json.writeString(entry.body().contentType());
            json.writeName(LENGTH);
            json.writeNumber(entry.body().sizeBytes());
        }
        json.writeEndObject();
    }

    private static SerializableString field(String header) {
        return new SerializedString(header.toLowerCase(Locale.ROOT));
    }
}
