package coterie.client;

import java.net.http.HttpClient;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of HTTP exchanges, and thereby of connections. Each runs on a thread that waits
 * for it: that of a blocking caller if a connection is free, and otherwise one of a pool. The calls
 * that share a request have one exchange.
 */
final class Transport {

    static final int MAX_QUEUED = 100_000;

    final HttpClient http;
    final MemberConnections members;
    final boolean acceptsOlderNodes;

    private final int maxConnections;
    private final int maxAccepted;
    private final Semaphore capacity;
    private final AtomicLong servedPosition = new AtomicLong();
    private final Set<CompletableFuture<?>> waits = ConcurrentHashMap.newKeySet();

    @SuppressWarnings("ThreadLocalUsage") // each transport has its own queue
    private final ThreadLocal<Long> lastPosition = ThreadLocal.withInitial(() -> 0L);

    private volatile boolean isClosed;

    // The rest is guarded by this.
    private final Queue<Queued> queue = new PriorityQueue<>();
    private int usedConnections;
    private int withdrawals;

    /**
     * How a queued task can join another exchange.
     *
     * @param kind equal for the tasks that can share a request
     * @param tryJoin must {@linkplain Queued#withdraw withdraw} the task before it joins
     */
    record Joining(Object kind, Runnable tryJoin) {}

    /** A task that waits for its thread. */
    final class Queued implements Runnable, Comparable<Queued> {
        private final long position;
        private final AtomicReference<@Nullable Runnable> task;

        private volatile boolean needsConnection;
        private volatile @Nullable Joining joining;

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

        /** Whether the task has found all connections in use. */
        boolean waitsForConnection() {
            return needsConnection;
        }

        void setJoining(Joining how) {
            joining = how;
        }

        /** Returns false if the task has started. Otherwise it never will. */
        boolean withdraw() {
            if (task.getAndSet(null) == null) {
                return false;
            }
            joining = null;
            onWithdrawal();
            return true;
        }

        @Override
        public int compareTo(Queued other) {
            return Long.compare(position, other.position);
        }
    }

    Transport(HttpClient http, int maxConnections, boolean acceptsOlderNodes) {
        this.acceptsOlderNodes = acceptsOlderNodes;
        this.http = http;
        this.members = new MemberConnections(http.sslContext());
        this.maxAccepted = (int) Math.min(Integer.MAX_VALUE, (long) MAX_QUEUED + maxConnections);
        this.capacity = new Semaphore(maxAccepted);
        this.maxConnections = maxConnections;
    }

    /** Each removal scans the queue, so many share one scan. */
    private synchronized void onWithdrawal() {
        if (++withdrawals > queue.size() / 2) {
            withdrawals = 0;
            queue.removeIf(queued -> queued.task.get() == null);
        }
    }

    synchronized int queueLength() {
        return queue.size();
    }

    synchronized boolean hasFreeConnection() {
        return usedConnections < maxConnections;
    }

    int maxConnections() {
        return maxConnections;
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

    /** Records that a request has had its turn. */
    void onServed(long position) {
        servedPosition.accumulateAndGet(position, Math::max);
    }

    /** Lets the tasks of one kind at the head of the queue try to join another exchange. */
    void invite(Object kind, int maxTasks) {
        joiningAtHead(kind, maxTasks).forEach(joining -> joining.tryJoin().run());
    }

    private synchronized List<Joining> joiningAtHead(Object kind, int maxTasks) {
        List<Queued> head = new ArrayList<>();
        List<Joining> found = new ArrayList<>();
        while (found.size() < maxTasks && !queue.isEmpty()) {
            Queued next = queue.remove();
            if (next.task.get() != null) {
                head.add(next);
                Joining joining = next.joining;
                if (joining == null || !joining.kind().equals(kind)) {
                    break;
                }
                found.add(joining);
            }
        }
        queue.addAll(head);
        return found;
    }

    /**
     * Gives the next connection to a task for requests that have already had their turn. A closed
     * transport accepts it while it still has an exchange.
     *
     * @throws RejectedExecutionException if the connections are closed
     */
    void executeFirst(Runnable task) {
        Queued queued = new Queued(0, task);
        if (acquireOrEnqueue(queued, true)) {
            startWorker(queued);
        }
    }

    /**
     * Runs a task that makes one exchange at a time, and throws nothing.
     *
     * @param isQueued false for a request that must neither wait for others nor delay them
     * @throws RejectedExecutionException if the transport is closed
     */
    Queued execute(Runnable task, boolean isQueued, long position) {
        if (isClosed()) {
            throw new RejectedExecutionException();
        }
        Queued queued = new Queued(position, task);
        if (!isQueued) {
            Threads.REQUESTS.execute(queued);
        } else if (acquireOrEnqueue(queued, false)) {
            startWorker(queued);
        }
        return queued;
    }

    /** Runs such a task on this thread, or returns false if no connection is free. */
    boolean tryRun(Runnable task, long position) {
        if (!tryAcquireIfOpen(position)) {
            return false;
        }
        try {
            task.run();
        } finally {
            Queued next = takeOrRelease();
            if (next != null) {
                startWorker(next);
            }
        }
        return true;
    }

    private synchronized boolean tryAcquireIfOpen(long position) {
        return !isClosed && tryAcquire(position);
    }

    private synchronized boolean tryAcquire(long position) {
        if (usedConnections == maxConnections) {
            return false;
        }
        usedConnections++;
        onServed(position);
        return true;
    }

    private synchronized boolean acquireOrEnqueue(Queued queued, boolean wasAccepted) {
        if (isClosed && (!wasAccepted || usedConnections == 0)) {
            throw new RejectedExecutionException();
        }
        if (tryAcquire(queued.position)) {
            return true;
        }
        queued.needsConnection = true;
        queue.add(queued);
        return false;
    }

    /** Returns the task that takes over a connection, or frees the connection. */
    private synchronized @Nullable Queued takeOrRelease() {
        Queued next = queue.poll();
        if (next != null) {
            onServed(next.position);
        } else if (--usedConnections == 0 && isClosed) {
            closeConnections();
        }
        return next;
    }

    private void closeConnections() {
        HttpClients.release(http);
        members.close();
    }

    private void startWorker(Queued first) {
        try {
            Threads.REQUESTS.execute(() -> {
                for (Queued next = first; next != null; next = takeOrRelease()) {
                    next.run();
                }
            });
        } catch (OutOfMemoryError noThread) {
            requeue(first);
            if (!first.needsConnection) {
                throw noThread;
            }
        }
    }

    /** A task that got no thread waits for the next exchange to end, or for its call's deadline. */
    private synchronized void requeue(Queued queued) {
        usedConnections--;
        if (queued.needsConnection) {
            queue.add(queued);
        }
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Makes {@link #close} fail a call that could otherwise wait for a long time. */
    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    void failOnClose(CompletableFuture<?> wait) {
        waits.add(wait);
        var _ = wait.whenComplete((value, failure) -> waits.remove(wait));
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
        if (isClosed) {
            return;
        }
        isClosed = true;
        if (capacity.availablePermits() < maxAccepted) {
            // All other threads are daemons, so the end of main() would drop the accepted requests.
            Thread drain =
                    new Thread(() -> capacity.acquireUninterruptibly(maxAccepted), "coterie-close");
            drain.setDaemon(false);
            drain.start();
        }
        if (usedConnections == 0) {
            closeConnections();
        }
        waits.forEach(Transport::fail);
    }
}
