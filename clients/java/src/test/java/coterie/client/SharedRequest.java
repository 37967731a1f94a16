package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.JsonNode;

/** A multiplexed request at a {@link MockNode}, whose response the test writes. */
final class SharedRequest {

    final JsonNode entries;
    final String bodies;
    final HttpExchange exchange;
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    SharedRequest(HttpExchange exchange, byte[] body) throws IOException {
        String[] frame = new String(body, UTF_8).split("\n", 2);
        this.exchange = exchange;
        this.entries = DocumentCodec.JSON.readTree(frame[0]);
        this.bodies = frame[1];
        exchange.getResponseHeaders().set("Content-Type", SharedExchange.CONTENT_TYPE);
    }

    List<String> keys() {
        return entries.findValuesAsString("path").stream()
                .map(path -> path.substring(path.lastIndexOf('/') + 1))
                .toList();
    }

    /** Sends part of a response with the status 200. Single quotes stand for double ones. */
    SharedRequest write(String text) throws IOException {
        if (exchange.getResponseCode() < 0) {
            exchange.sendResponseHeaders(200, 0);
        }
        exchange.getResponseBody().write(text.replace('\'', '"').getBytes(UTF_8));
        exchange.getResponseBody().flush();
        return this;
    }

    /** Sends a frame with one result. */
    SharedRequest result(int index, int status, String body) throws IOException {
        return write(
                "[{'index':%s,'status':%s,'length':%s}]\n%s"
                        .formatted(index, status, body.length(), body));
    }

    /** Gives each entry its key as the value. */
    void succeed() throws IOException {
        List<String> keys = keys();
        for (int i = 0; i < keys.size(); i++) {
            result(i, 200, keys.get(i));
        }
        end();
    }

    void respond(int status, String body) throws IOException {
        exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
        if (!body.isEmpty()) {
            write(body);
        }
        end();
    }

    /** Ends the response, or closes the connection if none has begun. */
    void end() {
        ended.complete(null);
    }
}
