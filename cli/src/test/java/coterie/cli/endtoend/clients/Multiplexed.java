package coterie.cli.endtoend.clients;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.endtoend.clients.PlainHttp.Message;
import coterie.cli.endtoend.clients.PlainHttp.Reply;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import tools.jackson.databind.JsonNode;

/**
 * Shows a multiplexed request with one entry, and its response, as the single ones that they stand
 * for. The laws thus need no rules of their own for them, while the client and the node exchange
 * the original bytes.
 */
final class Multiplexed {

    private static final String TYPE = "application/vnd.coterie.multiplex";

    private record Entry(JsonNode fields, MultiMap headers, Buffer body) {}

    private Multiplexed() {}

    static Message unwrap(Message request) {
        if (!TYPE.equals(request.headers().get("Content-Type"))) {
            return request;
        }
        Entry entry = onlyEntry(request.headers(), request.body());
        return new Message(
                entry.fields().required("method").asString(),
                entry.fields().required("path").asString(),
                entry.headers(),
                entry.body(),
                request);
    }

    static Reply unwrap(Reply reply) {
        if (!TYPE.equals(reply.headers().get("Content-Type"))) {
            return reply;
        }
        Entry entry = onlyEntry(reply.headers(), reply.body());
        int status = entry.fields().required("status").asInt();
        return new Reply(status, entry.headers(), entry.body(), reply);
    }

    private static Entry onlyEntry(MultiMap outerHeaders, Buffer frame) {
        int lineEnd = 0;
        while (frame.getByte(lineEnd) != '\n') {
            lineEnd++;
        }
        JsonNode entries = PlainHttp.parse(frame.getString(0, lineEnd));
        assertThat(entries).hasSize(1);
        MultiMap headers = MultiMap.caseInsensitiveMultiMap().addAll(outerHeaders);
        headers.remove("Content-Type");
        entries.get(0).forEachEntry((name, value) -> headers.set(name, value.asString()));
        return new Entry(entries.get(0), headers, frame.getBuffer(lineEnd + 1, frame.length()));
    }
}
