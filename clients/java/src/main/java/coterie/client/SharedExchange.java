package coterie.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.client.internal.AttemptTag;
import coterie.client.internal.ForeignResponseException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Carries the attempts of a group in one multiplexed request, and gives each the response that it
 * would get alone. It has no timeout of its own, and ends once no attempt waits for it.
 */
final class SharedExchange {

    static final String CONTENT_TYPE = "application/vnd.coterie.multiplex";

    /** The status of a get whose value would delay the other results. */
    private static final int SEND_ALONE = 303;

    /** After the last result, only the response's end makes the connection reusable. */
    private static final Duration MAX_WAIT_FOR_END = Duration.ofSeconds(1);

    /** One attempt. */
    static final class Entry {
        final Shareable request;

        /** The attempt cancels this when it ends without a response. */
        final CompletableFuture<HttpResponse<InputStream>> response = new CompletableFuture<>();

        private final @Nullable String attempt;
        private final RevocableBody body;
        private final AtomicBoolean isWaiting = new AtomicBoolean(true);
        private boolean hasResult;

        /**
         * @param attempt the value of {@link AttemptTag#HEADER}, or null
         */
        Entry(Shareable request, @Nullable String attempt, RevocableBody body) {
            this.request = request;
            this.attempt = attempt;
            this.body = body;
        }

        private boolean isRead() {
            return request.request().isRead();
        }
    }

    private final Endpoint node;
    private final Transport transport;
    private final List<Entry> entries;
    private final AtomicInteger waiting;
    private final CompletableFuture<Void> abort = new CompletableFuture<>();

    /** The entries in the request, which the response refers to by index. */
    private volatile List<Entry> sent = List.of();

    private volatile boolean hasAllResults;
    private int largeValues;

    SharedExchange(Endpoint node, Transport transport, List<Entry> entries) {
        this.node = node;
        this.transport = transport;
        this.entries = entries;
        this.waiting = new AtomicInteger(entries.size());
    }

    /** Blocks until the exchange has ended. Returns how many values were too large for it. */
    int run() {
        for (Entry entry : entries) {
            var _ = entry.response.whenComplete((_, _) -> release(entry));
        }
        try {
            RevocableBody body = new RevocableBody(this::encode, false);
            HttpRequest.Builder builder = HttpClients.newRequest().method("POST", body);
            for (Map.Entry<String, String> header : entries.getFirst().request.outerHeaders()) {
                builder.setHeader(header.getKey(), header.getValue());
            }
            builder.setHeader("Content-Type", CONTENT_TYPE);
            var response = node.send(builder, "/v1/batch", body, true);
            var _ = abort.thenRun(() -> Exchange.cancel(response));
            receive(response.join());
        } catch (IOException | RuntimeException | Error e) {
            for (Entry entry : entries) {
                if (!entry.hasResult) {
                    fail(entry, e);
                }
            }
        } finally {
            abort.complete(null);
        }
        return largeValues;
    }

    private void release(Entry entry) {
        if (entry.isWaiting.getAndSet(false) && waiting.decrementAndGet() == 0 && !hasAllResults) {
            abort.complete(null);
        }
    }

    private static void fail(Entry entry, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : null;
        entry.response.completeExceptionally(cause == null ? failure : cause);
    }

    /** Runs once there is a connection, so an attempt that has ended by then is not sent. */
    private byte[] encode() {
        List<Entry> included = new ArrayList<>(entries.size());
        StringBuilder line = new StringBuilder(128 * entries.size());
        int bodyBytes = 0;
        for (Entry entry : entries) {
            if (!entry.response.isDone() && entry.body.tryBeginTransmission()) {
                entry.request.appendTo(line.append(included.isEmpty() ? '[' : ','), entry.attempt);
                bodyBytes += entry.request.request().body().length;
                included.add(entry);
            }
        }
        if (included.isEmpty()) {
            throw new CancellationException("all attempts have ended");
        }
        byte[] head = line.append("]\n").toString().getBytes(US_ASCII);
        ByteBuffer frame = ByteBuffer.allocate(head.length + bodyBytes).put(head);
        included.forEach(entry -> frame.put(entry.request.request().body()));
        sent = included;
        return frame.array();
    }

    private void receive(HttpResponse<InputStream> outer) throws IOException {
        int status = outer.statusCode();
        if (status == 200
                && node.isSenderOf(outer)
                && outer.headers().allValues("Content-Type").equals(List.of(CONTENT_TYPE))) {
            deliverResults(outer);
        } else if (status == 401 || status == 429 || (status >= 500 && status != 501)) {
            byte[] body = outer.body().readAllBytes();
            for (Entry entry : entries) {
                entry.response.complete(
                        new ReceivedResponse(
                                outer.request(),
                                status,
                                outer.headers(),
                                new ByteArrayInputStream(body)));
            }
        } else {
            onRefusal(status);
        }
    }

    /** A gateway may allow only some routes. After a success, the writes may have been stored. */
    private void onRefusal(int status) {
        node.onSharingRefused();
        for (Entry entry : entries) {
            if (entry.isRead() || status > 300) {
                repeatAlone(entry);
            } else {
                fail(entry, new ForeignResponseException("the response is not a multiplexed one"));
            }
        }
    }

    private void deliverResults(HttpResponse<InputStream> outer) throws IOException {
        HttpHeaders common =
                HttpHeaders.of(
                        outer.headers().map(),
                        (name, _) -> !name.regionMatches(true, 0, "Content-", 0, 8));
        FrameReader frames = new FrameReader(outer.body());
        for (int missing = sent.size(); missing > 0; ) {
            for (FrameReader.Head head : frames.readHeads()) {
                FrameReader.require(head.index() < sent.size());
                Entry entry = sent.get(head.index());
                boolean isLarge = head.status() == SEND_ALONE;
                FrameReader.require(!entry.hasResult && (entry.isRead() || !isLarge));
                InputStream body = new ByteArrayInputStream(frames.readBody(head));
                hasAllResults = --missing == 0;
                if (isLarge) {
                    largeValues++;
                    repeatAlone(entry);
                } else {
                    entry.hasResult = true;
                    entry.response.complete(
                            new ReceivedResponse(
                                    outer.request(), head.status(), common, head.headers(), body));
                }
            }
        }
        Future<?> timer = Threads.schedule(MAX_WAIT_FOR_END, () -> abort.complete(null));
        try {
            var _ = outer.body().read();
        } finally {
            timer.cancel(false);
        }
    }

    private void repeatAlone(Entry entry) {
        entry.body.onRefusal();
        transport.executeFirst(() -> {
            node.inFlight.incrementAndGet();
            sendAlone(entry);
            node.inFlight.decrementAndGet();
        });
        entry.hasResult = true;
        release(entry);
    }

    /** Makes an attempt with an ordinary request, and blocks until that has ended. */
    void sendAlone(Entry entry) {
        if (entry.response.isDone()) {
            return;
        }
        try {
            Request request = entry.request.request();
            HttpRequest.Builder builder = HttpClients.template(request);
            if (entry.attempt != null) {
                builder.setHeader(AttemptTag.HEADER, entry.attempt);
            }
            builder.method(request.method(), entry.body);
            var response = node.send(builder, request.target(), entry.body, false);
            var _ =
                    entry.response.whenComplete((_, failure) -> {
                        if (failure != null) {
                            Exchange.cancel(response);
                        }
                    });
            entry.response.complete(response.join());
        } catch (IOException | RuntimeException | Error e) {
            fail(entry, e);
        }
    }
}
