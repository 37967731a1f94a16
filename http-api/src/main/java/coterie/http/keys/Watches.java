package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.http.edge.AdmissionControl;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Problem;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.VersionGate;
import coterie.replication.api.ChangeFeeds;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.StrongOutcome;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.Key;
import coterie.storage.Stamp;
import coterie.text.Quantities;
import java.time.Duration;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Admits requests that wait for a change, and implements the watch of a single key. */
public record Watches(
        ChangeFeeds feeds, ClusterView cluster, AdmissionControl admission, ReadinessGate gate) {
    static final String WAIT = "wait";

    /** Shorter than the idle timeout of most proxies. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(50);

    /** Parses the query parameter {@code wait}. Returns 0 if it is absent. */
    static long waitNanos(Map<String, byte[]> parameters) {
        byte[] value = parameters.get(WAIT);
        if (value == null) {
            return 0;
        }
        String text = new String(value, UTF_8);
        Duration wait;
        try {
            wait = Quantities.parseDuration(text);
        } catch (IllegalArgumentException _) {
            wait = null;
        }
        if (wait == null || wait.compareTo(MAX_WAIT) > 0) {
            throw HeaderValues.invalidValue(
                    "query parameter wait", text, "a duration from 0s to 50s");
        }
        return wait.toNanos();
    }

    /** Counts the request as a watcher, and ends it when the node stops. */
    void admit(HttpExchange exchange, Runnable cleanUp) {
        Runnable[] unsubscribe = {() -> {}};
        exchange.moveToWatcherQuota(() -> {
            unsubscribe[0].run();
            cleanUp.run();
        });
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
     * @param respond called on the exchange's event loop
     */
    <T> void watch(
            HttpExchange exchange,
            Key key,
            boolean isStrong,
            long waitNanos,
            BiConsumer<Long, Consumer<T>> read,
            Predicate<T> isUnchanged,
            Consumer<T> respond) {
        VersionGate.require(cluster, ClusterVersion.V0_3, WAIT);
        Watch<T> watch = new Watch<>(this, exchange, key, isStrong, read, isUnchanged, respond);
        admit(exchange, watch::stop);
        exchange.telemetry().markAsWatch();
        watch.start(waitNanos);
    }

    /** The state of one watch request. Confined to the exchange's event loop. */
    private static final class Watch<T> {
        private final Watches watches;
        private final HttpExchange exchange;
        private final Key key;
        private final boolean isStrong;
        private final long timeoutNanos;
        private final BiConsumer<Long, Consumer<T>> read;
        private final Predicate<T> isUnchanged;
        private final Consumer<T> respond;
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
                Key key,
                boolean isStrong,
                BiConsumer<Long, Consumer<T>> read,
                Predicate<T> isUnchanged,
                Consumer<T> respond) {
            this.watches = watches;
            this.exchange = exchange;
            this.key = key;
            this.isStrong = isStrong;
            this.timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
            this.read = read;
            this.isUnchanged = isUnchanged;
            this.respond = respond;
        }

        void start(long waitNanos) {
            deadlineNanos = System.nanoTime() + waitNanos;
            timer =
                    exchange.context()
                            .setTimer(
                                    Math.max(1, waitNanos / 1_000_000),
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
                watches.admission.admit(
                        exchange,
                        timeoutNanos + MAX_WAIT.toNanos(),
                        null,
                        _ ->
                                read.accept(
                                        timeoutNanos,
                                        result ->
                                                exchange.runOnEventLoop(
                                                        sizeBytes(result),
                                                        () -> onResult(result, isFinalRead))));
            }
        }

        private static long sizeBytes(Object result) {
            return switch (result) {
                case ReadOutcome.Read read -> read.siblings().sizeBytes();
                case StrongOutcome.Found found -> found.content().sizeBytes();
                default -> 0;
            };
        }

        private void onResult(T result, boolean isFinalRead) {
            exchange.requireAccess();
            isReading = false;
            if (isFinalRead || !isUnchanged.test(result)) {
                respond.accept(result);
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
                            key,
                            isStrong,
                            result instanceof ReadOutcome.Read found
                                    ? Stamp.of(key, found.siblings())
                                    : null,
                            Math.max(1, deadlineNanos - System.nanoTime()),
                            () -> exchange.runOnEventLoop(this::triggerRead));
        }
    }
}
