package coterie.client;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscribers;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Performs HTTP exchanges on a bounded thread pool, which also limits the number of connections.
 * The JDK's {@code sendAsync} limits neither threads nor connections: on two cores, Java 17 starts
 * a thread for each response.
 */
final class Transport {

    static final int MAX_QUEUED = 100_000;

    private final HttpClient http;
    private final ThreadPoolExecutor workers;
    private final int maxAccepted;
    private final Semaphore capacity;
    private final AtomicLong servedPosition = new AtomicLong();
    private final AtomicInteger withdrawals = new AtomicInteger();
    private final Set<CompletableFuture<?>> waits = ConcurrentHashMap.newKeySet();

    @SuppressWarnings("ThreadLocalUsage") // each transport has its own queue
    private final ThreadLocal<Long> lastPosition = ThreadLocal.withInitial(() -> 0L);

    /** A task that waits for its thread. */
    final class Queued implements Runnable, Comparable<Queued> {
        private final long position;
        private final AtomicReference<@Nullable Runnable> task;

        private Queued(long position, Runnable task) {
            this.position = position;
            this.task = new AtomicReference<>(task);
        }

        @Override
        public void run() {
            Runnable claimed = task.getAndSet(null);
            if (claimed != null) {
                claimed.run();
            }
        }

        /** Returns false if the task has started. Otherwise it never will. */
        boolean withdraw() {
            if (task.getAndSet(null) == null) {
                return false;
            }
            // Each removal scans the queue, so many share one scan.
            if (withdrawals.incrementAndGet() > queueLength() / 2) {
                withdrawals.set(0);
                workers.getQueue().removeIf(queued -> ((Queued) queued).task.get() == null);
            }
            return true;
        }

        @Override
        public int compareTo(Queued other) {
            return Long.compare(position, other.position);
        }
    }

    Transport(HttpClient http, int maxConnections) {
        this.http = http;
        this.maxAccepted = (int) Math.min(Integer.MAX_VALUE, (long) MAX_QUEUED + maxConnections);
        this.capacity = new Semaphore(maxAccepted);
        this.workers =
                new ThreadPoolExecutor(
                        maxConnections,
                        maxConnections,
                        Threads.IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new PriorityBlockingQueue<>(),
                        Threads.daemonFactory("coterie-request")) {
                    @Override
                    protected void terminated() {
                        HttpClients.release(http);
                    }
                };
        workers.allowCoreThreadTimeOut(true);
    }

    int queueLength() {
        return workers.getQueue().size();
    }

    int maxConnections() {
        return workers.getMaximumPoolSize();
    }

    /**
     * Reserves room for a request until {@link #onResult}, so that its retries always have room.
     */
    boolean tryAccept() {
        return !isClosed() && capacity.tryAcquire();
    }

    void onResult() {
        capacity.release();
    }

    /**
     * Returns a new request's position in the queue. It follows only the calling thread's earlier
     * requests, so that threads take turns, and one's backlog does not delay the others.
     */
    long nextPosition() {
        long position = Math.max(lastPosition.get(), servedPosition.get()) + 1;
        lastPosition.set(position);
        return position;
    }

    /**
     * Runs a task that makes one exchange at a time.
     *
     * @param isQueued false for a request that must neither wait for others nor delay them
     * @throws RejectedExecutionException if the transport is closed
     */
    Queued execute(Runnable task, boolean isQueued, long position) {
        if (isClosed()) {
            throw new RejectedExecutionException();
        }
        Queued queued =
                new Queued(
                        position,
                        () -> {
                            if (isQueued) {
                                servedPosition.accumulateAndGet(position, Math::max);
                            }
                            task.run();
                        });
        (isQueued ? workers : Threads.UNQUEUED).execute(queued);
        return queued;
    }

    /**
     * Blocks until the response is complete or, if it is streamed, until its headers arrive. The
     * JDK's own timeout would not cover the body.
     *
     * @param connectTimeout ends the exchange earlier if its {@link RevocableBody} is still unsent
     * @param abort ends the exchange like a timeout when it completes
     */
    HttpResponse<InputStream> exchange(
            HttpRequest request,
            Duration timeout,
            Duration connectTimeout,
            boolean isStreamed,
            CompletableFuture<Void> abort)
            throws IOException, TimeoutException {
        Interrupter interrupter = new Interrupter();
        Future<?> connectTimer =
                Threads.schedule(
                        connectTimeout,
                        () -> {
                            if (tryRevoke(request)) {
                                interrupter.interrupt();
                            }
                        });
        Future<?> timer = Threads.schedule(timeout, interrupter::interrupt);
        var unused = abort.thenRun(interrupter::interrupt);
        try {
            return http.send(
                    request,
                    responseInfo ->
                            isStreamed && responseInfo.statusCode() < 400
                                    ? BodySubscribers.ofInputStream()
                                    : BodySubscribers.mapping(
                                            BodySubscribers.ofByteArray(),
                                            ByteArrayInputStream::new));
        } catch (InterruptedException e) {
            if (tryRevoke(request)) {
                throw new HttpConnectTimeoutException("the request was not sent in time");
            }
            TimeoutException timeoutFailure = new TimeoutException();
            timeoutFailure.initCause(e);
            throw timeoutFailure;
        } catch (IOException | CancellationException e) {
            // The connection may open between the revocation and the interrupt.
            if (request.bodyPublisher().orElse(null) instanceof RevocableBody body
                    && body.isRevoked()) {
                throw new HttpConnectTimeoutException("the request was not sent in time");
            }
            throw e;
        } finally {
            timer.cancel(false);
            connectTimer.cancel(false);
            interrupter.disarm();
        }
    }

    private static boolean tryRevoke(HttpRequest request) {
        return request.bodyPublisher().orElse(null) instanceof RevocableBody body
                && body.tryRevoke();
    }

    /** Exchanges a health check. */
    HttpResponse<InputStream> probe(
            HttpRequest request, Duration timeout, CompletableFuture<Void> abort)
            throws IOException, TimeoutException {
        return exchange(request, timeout, timeout, false, abort);
    }

    /** Interrupts the thread that created it, which aborts that thread's exchange. */
    private static final class Interrupter {
        private final Thread thread = Thread.currentThread();
        private boolean isArmed = true;

        @SuppressWarnings("Interruption") // only this transport's worker threads are interrupted
        synchronized void interrupt() {
            if (isArmed) {
                thread.interrupt();
            }
        }

        synchronized void disarm() {
            isArmed = false;
            var unused = Thread.interrupted();
        }
    }

    boolean isClosed() {
        return workers.isShutdown();
    }

    /** Makes {@link #close} fail a call that could otherwise wait for a long time. */
    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    void failOnClose(CompletableFuture<?> wait) {
        waits.add(wait);
        var unused = wait.whenComplete((value, failure) -> waits.remove(wait));
        if (isClosed()) {
            fail(wait);
        }
    }

    private static void fail(CompletableFuture<?> wait) {
        Threads.runCallback(() ->
                wait.completeExceptionally(
                        new CompletionException(CoterieException.closed(false))));
    }

    /** Accepts no more tasks. Those that were accepted still run. */
    synchronized void close() {
        if (!isClosed() && capacity.availablePermits() < maxAccepted) {
            // All other threads are daemons, so the end of main() would drop the accepted requests.
            Thread drain =
                    new Thread(() -> capacity.acquireUninterruptibly(maxAccepted), "coterie-close");
            drain.setDaemon(false);
            drain.start();
        }
        workers.shutdown();
        waits.forEach(Transport::fail);
    }
}
