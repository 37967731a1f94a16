package coterie.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Sends the requests of change feeds and watches. */
final class ChangeRequests {
    private static final Duration WATCH_WAIT = Duration.ofSeconds(30);

    private ChangeRequests() {}

    /** The feed of a bucket's ordinary or strong keys. */
    record Source<T>(
            ClientView client,
            String bucket,
            boolean isStrong,
            ChangeOptions options,
            Function<DocumentCodec.Entry, Versioned<T>> decode) {

        CompletableFuture<ChangePage<T>> readPage(String cursor) {
            return readPage(cursor, options.waitTime(), WaitingCall.MAX_NODE_WAIT, () -> {});
        }

        /**
         * @param limit for how long the call outlasts an outage
         * @param onSend runs before each request, though not before its retries
         */
        CompletableFuture<ChangePage<T>> readPage(
                String cursor, Duration limit, Duration maxNodeWait, Runnable onSend) {
            // A change feed always reads a majority, so the node rejects quorum headers.
            WaitingCall<ChangePage<T>> call = client.withoutConsistencyHeaders().waitingUpTo(limit);
            String target = "/v1/changes/" + Request.escape(bucket) + "?strong=" + isStrong;
            // The cursor is sent as a header, because it can be too long for the request line.
            Function<Duration, Request> request =
                    wait ->
                            Request.of("GET", target + options.query(wait))
                                    .with("Last-Event-ID", cursor);
            return call.repeat(() -> {
                onSend.run();
                return Cancellation.map(
                        call.poll(maxNodeWait, request),
                        response ->
                                Optional.of(parse(response.successful().body(), options, decode)));
            });
        }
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
                        && parser.streamReadContext().getParent().inArray()) {
                    DocumentCodec.Entry entry = DocumentCodec.readEntry(parser, body);
                    try {
                        events.add(decode.apply(entry));
                    } catch (RuntimeException e) {
                        options.reportUndecodable(entry.key(), e);
                    }
                } else if (token == JsonToken.VALUE_STRING
                        && "cursor".equals(parser.currentName())) {
                    cursor = parser.getString();
                } else if (token.isBoolean() && "caughtUp".equals(parser.currentName())) {
                    caughtUp = parser.getBooleanValue();
                }
            }
        } catch (IOException | JacksonException e) {
            throw DocumentCodec.unchecked(e);
        }
        return new ChangePage<>(events, cursor, caughtUp);
    }

    /** Polls a key until it differs from the previous version, or the result is cancelled. */
    static <T> CompletableFuture<Versioned<T>> watch(
            WaitingCall<Versioned<T>> call,
            Request read,
            Versioned<T> previous,
            Function<Response, Versioned<T>> decode) {
        // The first read does not wait, and provides the ETag for the polls.
        AtomicReference<Request> next = new AtomicReference<>(read);
        Request poll = Request.of("GET", read.target() + "?wait=" + WATCH_WAIT.toSeconds() + "s");
        return call.repeat(() -> {
            Request request = Objects.requireNonNull(next.get());
            Duration maxWait = request.target().equals(read.target()) ? Duration.ZERO : WATCH_WAIT;
            return Cancellation.map(
                    call.poll(maxWait, wait -> request),
                    response -> {
                        Versioned<T> current =
                                response.status() == 304 ? previous : decode.apply(response);
                        next.set(poll.with("If-None-Match", response.header("ETag")));
                        return differs(current, previous) ? Optional.of(current) : Optional.empty();
                    });
        });
    }

    private static boolean differs(Versioned<?> current, Versioned<?> previous) {
        return current.value().isPresent() != previous.value().isPresent()
                || (current.value().isPresent()
                        && !Objects.equals(current.version(), previous.version()));
    }
}
