package coterie.client;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Sends the requests of change feeds and watches. */
final class ChangeRequests {
    private static final Duration WATCH_WAIT = Duration.ofSeconds(30);

    private ChangeRequests() {}

    /** Sends a request that may wait at the node for the given time. */
    interface Sender {
        CompletableFuture<Response> send(Request request, Duration wait);
    }

    static <T> CompletableFuture<ChangePage<T>> page(
            Sender client,
            String bucket,
            boolean isStrong,
            String cursor,
            ChangeOptions options,
            Function<DocumentCodec.Entry, Versioned<T>> decode) {
        // A long cursor does not fit the request line.
        Request request =
                Request.of(
                                "GET",
                                "/v1/changes/"
                                        + Request.escape(bucket)
                                        + "?strong="
                                        + isStrong
                                        + options.query())
                        .with("Last-Event-ID", cursor);
        return Cancellation.map(
                client.send(request, options.waitTime()),
                response -> parse(response.successful().body(), options, decode));
    }

    private static <T> ChangePage<T> parse(
            byte[] body,
            ChangeOptions options,
            Function<DocumentCodec.Entry, Versioned<T>> decode) {
        List<Versioned<T>> events = new ArrayList<>();
        String cursor = "";
        boolean caughtUp = false;
        try (JsonParser parser = DocumentCodec.JSON.createParser(body)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.START_OBJECT
                        && parser.getParsingContext().getParent().inArray()) {
                    DocumentCodec.Entry entry = DocumentCodec.event(parser, body);
                    try {
                        events.add(decode.apply(entry));
                    } catch (RuntimeException e) {
                        options.undecodable(entry.key(), e);
                    }
                } else if (token == JsonToken.VALUE_STRING
                        && "cursor".equals(parser.currentName())) {
                    cursor = parser.getText();
                } else if (token.isBoolean() && "caughtUp".equals(parser.currentName())) {
                    caughtUp = parser.getBooleanValue();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new ChangePage<>(events, cursor, caughtUp);
    }

    /** Reads a key until it differs from what was seen, or the result is cancelled. */
    static <T> CompletableFuture<Versioned<T>> watch(
            Sender client,
            Request read,
            Versioned<T> seen,
            Function<Response, Versioned<T>> decode) {
        Watch<T> watch = new Watch<>(client, read, seen, decode, new CompletableFuture<>());
        watch.take(client.send(read, Duration.ZERO));
        return watch.result();
    }

    private record Watch<T>(
            Sender client,
            Request read,
            Versioned<T> seen,
            Function<Response, Versioned<T>> decode,
            CompletableFuture<Versioned<T>> result) {
        void take(CompletableFuture<Response> pending) {
            Cancellation.propagate(result, pending);
            var unused =
                    pending.thenAccept(this::judge)
                            .exceptionally(failure -> {
                                result.completeExceptionally(failure);
                                return null;
                            });
        }

        private void judge(Response response) {
            Versioned<T> now = response.status() == 304 ? seen : decode.apply(response);
            if (now.value().isPresent() != seen.value().isPresent()
                    || (now.value().isPresent()
                            && !Objects.equals(now.version(), seen.version()))) {
                result.complete(now);
            } else if (!result.isDone()) {
                Request waiting =
                        Request.of("GET", read.target() + "?wait=" + WATCH_WAIT.toSeconds() + "s")
                                .with("If-None-Match", response.header("ETag"));
                take(client.send(waiting, WATCH_WAIT));
            }
        }
    }
}
