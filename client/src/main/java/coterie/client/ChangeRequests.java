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

    static <T> CompletableFuture<ChangePage<T>> readPage(
            Sender sender,
            String bucket,
            boolean isStrong,
            String cursor,
            ChangeOptions options,
            Function<DocumentCodec.Entry, Versioned<T>> decode) {
        // The cursor is sent as a header, because it can be too long for the request line.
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
                sender.send(request, options.waitTime()),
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
                    DocumentCodec.Entry entry = DocumentCodec.readEntry(parser, body);
                    try {
                        events.add(decode.apply(entry));
                    } catch (RuntimeException e) {
                        options.reportUndecodable(entry.key(), e);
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

    /** Polls a key until it differs from the previous version, or the result is cancelled. */
    static <T> CompletableFuture<Versioned<T>> watch(
            Sender sender,
            Request readRequest,
            Versioned<T> previous,
            Function<Response, Versioned<T>> decode) {
        Watch<T> watch =
                new Watch<>(sender, readRequest, previous, decode, new CompletableFuture<>());
        watch.awaitResponse(sender.send(readRequest, Duration.ZERO));
        return watch.result();
    }

    private record Watch<T>(
            Sender sender,
            Request readRequest,
            Versioned<T> previous,
            Function<Response, Versioned<T>> decode,
            CompletableFuture<Versioned<T>> result) {
        void awaitResponse(CompletableFuture<Response> pending) {
            Cancellation.propagate(result, pending);
            var unused =
                    pending.thenAccept(this::onResponse)
                            .exceptionally(failure -> {
                                result.completeExceptionally(failure);
                                return null;
                            });
        }

        private void onResponse(Response response) {
            Versioned<T> current = response.status() == 304 ? previous : decode.apply(response);
            if (current.value().isPresent() != previous.value().isPresent()
                    || (current.value().isPresent()
                            && !Objects.equals(current.version(), previous.version()))) {
                result.complete(current);
            } else if (!result.isDone()) {
                Request longPoll =
                        Request.of(
                                        "GET",
                                        readRequest.target()
                                                + "?wait="
                                                + WATCH_WAIT.toSeconds()
                                                + "s")
                                .with("If-None-Match", response.header("ETag"));
                awaitResponse(sender.send(longPoll, WATCH_WAIT));
            }
        }
    }
}
