package coterie.http.keys;

import coterie.cluster.api.ChangeFeeds;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.membership.ClusterView;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.ClientConnection;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.edge.ReadinessGate;
import coterie.http.protocol.Problem;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.node.admission.Work;
import coterie.storage.row.Stamp;
import coterie.text.Quantities;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Admits requests that wait for a change, and implements the watch of a single key. */
public record Watches(
        ChangeFeeds feeds, ClusterView cluster, AdmissionControl admission, ReadinessGate gate) {
    static final String WAIT = "wait";

    /** Shorter than the idle timeout of most proxies. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(50);

    /** The heap of a watch, in addition to its connection or stream and its headers. */
    private static final int WATCH_BYTES = 2 << 10;

    /** The target is also held as a path, a key, and the name for the usage report. */
    private static final int TARGET_COPIES = 3;

    /** Parses the query parameter {@code wait}. Returns 0 if it is absent. */
    static long waitNanos(QueryParameters parameters) {
        String text = parameters.text(WAIT);
        if (text == null) {
            return 0;
        }
        return Quantities.parseDurationBetween(text, Duration.ZERO, MAX_WAIT)
                .orElseThrow(() -> parameters.invalid(WAIT, "a duration from 0s to 50s"))
                .toNanos();
    }

    /**
     * Rounds the end of a wait up, by at most 2% of the wait and an eighth of the timeout. Idle
     * watches then end and are renewed in groups, which share wake-ups and network writes. Those
     * cost more than the requests themselves.
     */
    static long deadlineNanos(long nowNanos, long waitNanos, long timeoutNanos) {
        long step = Long.highestOneBit(Math.max(1, Math.min(waitNanos / 50, timeoutNanos / 8)));
        return Math.ceilDiv(nowNanos + waitNanos, step) * step;
    }

    /**
     * Counts the request as a watcher, and ends it when the node stops.
     *
     * @param extraBytes the heap that it holds beyond that of a watch
     */
    void admit(HttpExchange exchange, long extraBytes, Runnable cleanUp) {
        ClientConnection client = exchange.client();
        Problem rejection = client.waitRejection();
        if (rejection != null) {
            // Otherwise the idle connections of rejected watchers would fill the remaining room.
            exchange.framing().setConnectionClose();
            throw new RequestRejectedException(rejection);
        }
        long bytes =
                WATCH_BYTES
                        + extraBytes
                        + client.headerBytesPerRequest()
                        + (long) TARGET_COPIES * exchange.request().uri().length();
        Runnable[] unsubscribe = {() -> {}};
        exchange.moveToWatcherQuota(() -> {
            client.addWaitingBytes(-bytes);
            unsubscribe[0].run();
            cleanUp.run();
        });
        client.addWaitingBytes(bytes);
        unsubscribe[0] =
                gate.whenClosed(() ->
                        exchange.runOnEventLoop(() ->
                                exchange.sendProblem(
                                        Problem.notReady(
                                                "the node is stopping and cannot wait; use another node"))));
    }

    /**
     * Reads a key after each change, until the result differs from what the client has or the wait
     * expires.
     *
     * @param read takes the timeout, and calls its listener on any thread
     * @param prepare called on any thread
     */
    <T> void watch(
            HttpExchange exchange,
            WatchReads<T> reads,
            WatchReads.Query query,
            long waitNanos,
            BiConsumer<Long, Consumer<T>> read,
            Function<T, PreparedResponse> prepare) {
        Watch<T> watch = new Watch<>(this, exchange, reads, query, read, prepare);
        admit(exchange, 0, watch::stop);
        exchange.telemetry().markAsWatch();
        watch.start(waitNanos);
    }

    /** The state of one watch request. Confined to the exchange's event loop. */
    private static final class Watch<T> {
        private final Watches watches;
        private final HttpExchange exchange;
        private final WatchReads<T> reads;
        private final WatchReads.Query query;
        private final BiConsumer<Long, Consumer<T>> read;
        private final Function<T, PreparedResponse> prepare;
        private long timer = -1;
        private long deadlineNanos;
        private @Nullable Runnable cancelAtReplicas;
        private boolean isStopped;
        private boolean isReading;
        private boolean needsReread;
        private boolean hasWaitExpired;

        Watch(
                Watches watches,
                HttpExchange exchange,
                WatchReads<T> reads,
                WatchReads.Query query,
                BiConsumer<Long, Consumer<T>> read,
                Function<T, PreparedResponse> prepare) {
            this.watches = watches;
            this.exchange = exchange;
            this.reads = reads;
            this.query = query;
            this.read = read;
            this.prepare = prepare;
        }

        void start(long waitNanos) {
            long now = System.nanoTime();
            deadlineNanos = deadlineNanos(now, waitNanos, query.timeoutNanos());
            timer =
                    exchange.setTimer(
                            Math.ceilDiv(deadlineNanos - now, 1_000_000),
                            _ ->
                                    exchange.runGuarded(() -> {
                                        hasWaitExpired = true;
                                        triggerRead();
                                    }));
            triggerRead();
        }

        void stop() {
            isStopped = true;
            exchange.context().owner().cancelTimer(timer);
            if (cancelAtReplicas != null) {
                cancelAtReplicas.run();
            }
        }

        private void triggerRead() {
            needsReread = isReading;
            if (!isReading) {
                isReading = true;
                boolean isFinalRead = hasWaitExpired;
                // Uses a long admission timeout, so that the thousands of watchers that one change
                // can wake are queued instead of shed.
                watches.admission.admitWatch(
                        exchange,
                        query.timeoutNanos() + MAX_WAIT.toNanos(),
                        _ -> startRead(isFinalRead));
            }
        }

        private void startRead(boolean isFinalRead) {
            reads.read(
                    query,
                    read,
                    (result, sharers) ->
                            Offload.render(
                                    exchange,
                                    sizeBytes(result),
                                    sizeBytes(result) / sharers,
                                    () -> prepare.apply(result),
                                    response -> onResult(result, response, isFinalRead)),
                    failure -> exchange.runOnEventLoop(() -> exchange.handleFailure(failure)));
        }

        private static long sizeBytes(Object result) {
            return switch (result) {
                case ReadOutcome.Read read -> read.siblings().heapBytes();
                case StrongOutcome.Found found -> found.content().heapBytes();
                default -> 0;
            };
        }

        private void onResult(T result, PreparedResponse response, boolean isFinalRead) {
            exchange.requireAccess();
            exchange.telemetry().addWork(Work.ofBytes(sizeBytes(result)));
            exchange.endTurn();
            isReading = false;
            if (isFinalRead || !response.isUnchanged()) {
                response.send().run();
            } else if (needsReread) {
                triggerRead();
            } else if (cancelAtReplicas == null && !isStopped) {
                awaitChange(result);
            }
        }

        /**
         * Subscribes at the replicas. A replica whose state matches the read sends no notification,
         * so an idle key is not read again.
         */
        private void awaitChange(T result) {
            cancelAtReplicas =
                    watches.feeds.watch(
                            query.key(),
                            query.isStrong(),
                            result instanceof ReadOutcome.Read found
                                    ? Stamp.of(query.key(), found.siblings())
                                    : null,
                            Math.max(1, deadlineNanos - System.nanoTime()),
                            () -> exchange.runOnEventLoop(this::triggerRead));
        }
    }
}
