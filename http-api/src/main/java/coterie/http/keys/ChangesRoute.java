package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.Failure;
import coterie.cluster.api.FeedCursor;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.edge.StreamedResponse;
import coterie.http.keys.body.EventDocuments;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.http.protocol.ServerSentEvents;
import coterie.http.usage.Use;
import coterie.node.admission.Work;
import coterie.storage.scan.ChangeFilter;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.Counter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Handles {@code /v1/changes/{bucket}}: a change feed, as pages or as Server-Sent Events. */
public final class ChangesRoute {

    /** An idle stream repeats its cursor after this time, which keeps proxies from closing it. */
    private static final long STREAM_WAIT_NANOS = 10_000_000_000L;

    /** The heap that a waiting request holds for each shard: its positions, and a pending call. */
    private static final long BYTES_PER_SHARD = 512;

    private static final int USUAL_REPLICAS = 3;

    private final Watches watches;
    private final EventDocuments documents = new EventDocuments();
    private final Counter events;
    private final Counter expiredCursors;

    public ChangesRoute(Watches watches, Meters meters) {
        this.watches = watches;
        this.events =
                meters.counter("coterie.feed.events", "Events sent to consumers of change feeds");
        this.expiredCursors =
                meters.counter(
                        "coterie.feed.expired.cursors",
                        "Requests rejected with 410 cursor-expired");
    }

    public void get(HttpExchange exchange, RequestTarget target) {
        FeedRequest request =
                ChangesQuery.parse(
                        exchange.headers(),
                        target,
                        watches.cluster().ring().partitioner().partitions());
        Space space = request.filter().forRegisters() ? Space.STRONG : Space.ORDINARY;
        exchange.telemetry().setUse(Use.of(space, request.filter().bucket(), Kind.WAIT));
        boolean isStream = exchange.isEventStream();
        Subscription subscription = new Subscription(exchange, isStream);
        if (isStream || request.waitNanos() > 0) {
            watches.admit(
                    exchange, BYTES_PER_SHARD * shardsOf(request), () -> subscription.cancel.run());
        }
        // A stream's first page does not wait, so that the client gets the status at once.
        subscription.fetch(isStream ? request.withWait(0) : request);
    }

    /** A new consumer has no cursor, so the members are assumed to be as large as this node. */
    private int shardsOf(FeedRequest request) {
        int partitions = request.filter().endPartition() - request.filter().firstPartition();
        int inCluster = watches.cluster().ring().members().size() * watches.feeds().shardCount();
        FeedCursor since = request.since();
        return Math.max(
                since == null ? 0 : since.positions().size(),
                Math.min(inCluster, USUAL_REPLICAS * partitions));
    }

    private Problem problem(FeedOutcome.Rejection rejection, String bucket) {
        if (rejection == FeedOutcome.Rejection.NO_FEED) {
            return Problem.of(
                    ProblemCode.CONFLICT,
                    "the bucket '"
                            + bucket
                            + "' has no change feed: set its property changes, for example to 7d");
        }
        expiredCursors.increment();
        String cause =
                rejection == FeedOutcome.Rejection.TOO_OLD
                        ? "the consumer last caught up longer ago than the bucket's property changes allowed"
                        : "the bucket's property changes was altered, or the cluster was restored";
        return Problem.of(
                ProblemCode.CURSOR_EXPIRED, cause + "; discard the copy, and use since=start");
    }

    private static String cursor(FeedOutcome.Events page, ChangeFilter filter) {
        String text = page.cursor().encode(filter);
        if (text.length() > FeedCursor.MAX_LENGTH) {
            throw RequestRejectedException.badRequest(
                    "a cursor over "
                            + page.cursor().positions().size()
                            + " shards has "
                            + text.length()
                            + " characters, but the limit is "
                            + FeedCursor.MAX_LENGTH
                            + "; read the feed in more parts, such as part=1/16 to part=16/16");
        }
        return text;
    }

    private static byte[] body(
            FeedOutcome.Events page, EventDocuments.Page events, String cursor, boolean isStream) {
        List<byte[]> parts = new ArrayList<>();
        Consumer<String> text = part -> parts.add(part.getBytes(UTF_8));
        String end = "\"cursor\":\"" + cursor + "\",\"caughtUp\":" + page.isCaughtUp() + "}";
        text.accept(isStream ? "" : "{\"events\":[");
        for (int i = 0; i < page.events().size(); i++) {
            text.accept(isStream ? "event: change\ndata: " : i == 0 ? "" : ",");
            parts.add(events.documents().get(i).json());
            text.accept(isStream ? "\n\n" : "");
        }
        text.accept(
                isStream
                        ? "event: cursor\nid: " + cursor + "\ndata: {" + end + "\n\n"
                        : "]," + end);
        ByteBuffer body = ByteBuffer.allocate(parts.stream().mapToInt(part -> part.length).sum());
        parts.forEach(body::put);
        return body.array();
    }

    /** One request, with one page in memory at a time. Confined to the exchange's loop. */
    private final class Subscription {
        private final HttpExchange exchange;
        private final @Nullable StreamedResponse stream;
        private Runnable cancel = () -> {};
        private @Nullable FeedRequest nextRequest;
        private boolean hasStarted;

        Subscription(HttpExchange exchange, boolean isStream) {
            this.exchange = exchange;
            this.stream =
                    isStream
                            ? new StreamedResponse(
                                    exchange, ServerSentEvents.CONTENT_TYPE, this::fetchNextIfReady)
                            : null;
        }

        void fetch(FeedRequest request) {
            Consumer<FeedOutcome> listener = outcome -> onFetched(request, outcome);
            long timeoutNanos = request.timeoutNanos() + request.waitNanos();
            LongConsumer start = _ -> cancel = watches.feeds().changes(request, listener);
            if (request.waitNanos() > 0) {
                watches.admission().admitWatch(exchange, timeoutNanos, start);
            } else {
                watches.admission().admit(exchange, timeoutNanos, null, start);
            }
        }

        /** Called on any thread. */
        private void onFetched(FeedRequest request, FeedOutcome outcome) {
            switch (outcome) {
                case FeedOutcome.Events page -> {
                    EventDocuments.Page shared = documents.of(page.events());
                    Offload.render(
                            exchange,
                            shared.bytes(),
                            shared.ownBytes(),
                            () ->
                                    body(
                                            page,
                                            shared,
                                            cursor(page, request.filter()),
                                            stream != null),
                            body -> send(request, page, body));
                }
                case FeedOutcome.Rejection rejection ->
                        fail(() -> problem(rejection, request.filter().bucket()));
                case Failure failure -> fail(() -> FailureMapper.problem(failure, false));
            }
        }

        private void fail(Supplier<Problem> problem) {
            exchange.runOnEventLoop(() -> {
                exchange.requireAccess();
                exchange.sendProblem(problem.get());
            });
        }

        private void send(FeedRequest request, FeedOutcome.Events page, byte[] body) {
            exchange.requireAccess();
            if (body.length >= HttpExchange.CHUNK_BYTES) {
                exchange.requireResponseCapacity();
            }
            events.increment(page.events().size());
            exchange.telemetry()
                    .addWork((long) Work.KEY * page.events().size() + Work.ofBytes(body.length));
            exchange.endTurn();
            if (stream == null) {
                exchange.end(200, HttpExchange.JSON_TYPE, body);
                return;
            }
            if (!hasStarted) {
                hasStarted = true;
                exchange.header("X-Accel-Buffering", "no");
            }
            stream.write(body);
            nextRequest = request.after(page.cursor(), STREAM_WAIT_NANOS);
            fetchNextIfReady();
        }

        private void fetchNextIfReady() {
            FeedRequest request = nextRequest;
            if (request != null && stream != null && !stream.isFull()) {
                nextRequest = null;
                fetch(request);
            }
        }
    }
}
