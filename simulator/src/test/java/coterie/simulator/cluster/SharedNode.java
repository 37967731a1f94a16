package coterie.simulator.cluster;

import coterie.node.admission.FairShares;
import coterie.node.admission.Lane;
import coterie.node.admission.Ticket;
import coterie.node.admission.Work;
import coterie.simulator.check.TraceHash;
import coterie.simulator.check.TracedScheduler;
import java.util.ArrayDeque;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Queue;
import java.util.SplittableRandom;

/**
 * Runs the {@link FairShares} of two coordinators in front of one processor that serves in the
 * order of arrival, and counts the work that each client gets done. The shares learn the cost of a
 * request only when it ends.
 */
final class SharedNode {

    static final long NANOS_PER_UNIT = 4_000;

    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;
    private static final long RETRY_AFTER_NANOS = 1_000 * Scenario.MILLIS;

    /** A large request is served in steps of this much work. */
    private static final long STEP = 250;

    /** The requests of one caller to one bucket. */
    static final class Client {
        private final String caller;
        private final String bucket;
        private final long meanWork;
        private final long replicaNanos;
        private int coordinator;
        final LongSummaryStatistics latencyNanos = new LongSummaryStatistics();
        long completedWork;
        long shed;
        long longestWaitNanos;

        /**
         * @param replicaNanos how long each request also waits for replicas, without using the node
         */
        Client(String caller, String bucket, long meanWork, long replicaNanos) {
            this.caller = caller;
            this.bucket = bucket;
            this.meanWork = meanWork;
            this.replicaNanos = replicaNanos;
        }

        Client atOtherCoordinator() {
            coordinator = 1;
            return this;
        }

        @Override
        public String toString() {
            return "%s/%s: %s of %s each".formatted(caller, bucket, completedWork, meanWork);
        }
    }

    private final class Request extends Ticket {
        private final Client client;
        private final long pauseNanos;
        private final long work;
        private final long sentNanos = scheduler.now();
        private long workLeft;

        Request(Client client, long pauseNanos) {
            super(1, Work.REQUEST, TIMEOUT_NANOS, false);
            this.client = client;
            this.pauseNanos = pauseNanos;
            this.work = random.nextLong(client.meanWork * 3 / 4, client.meanWork * 5 / 4 + 1);
            this.workLeft = work;
        }
    }

    private final TracedScheduler scheduler = new TracedScheduler(new TraceHash((_, _, _) -> {}));
    private final List<FairShares> coordinators =
            List.of(sharesReportingTo(1), sharesReportingTo(0));
    private final Queue<Request> runnable = new ArrayDeque<>();
    private final SplittableRandom random;
    private boolean isCounting;

    SharedNode(SplittableRandom random) {
        this.random = random;
        tick();
    }

    private FairShares sharesReportingTo(int other) {
        return new FairShares(
                2,
                slow ->
                        after(
                                Scenario.MILLIS,
                                () -> coordinators.get(other).onSlowRequest(slow, scheduler.now())),
                scheduler.now());
    }

    /** Each connection repeats its request after the pause, or after a second if it was shed. */
    void connect(Client client, int connections, long pauseNanos) {
        for (int i = 0; i < connections; i++) {
            after(random.nextLong(RETRY_AFTER_NANOS), () -> send(client, pauseNanos));
        }
    }

    /** Lets the load settle, and then counts for this long. Returns the work that was possible. */
    long count(long nanos) {
        scheduler.time().advanceNanos(TIMEOUT_NANOS);
        isCounting = true;
        scheduler.time().advanceNanos(nanos);
        return nanos / NANOS_PER_UNIT;
    }

    private void send(Client client, long pauseNanos) {
        Request request = new Request(client, pauseNanos);
        long now = scheduler.now();
        FairShares shares = coordinators.get(client.coordinator);
        if (shares.admit(request, client.caller, client.bucket, Lane.READ, Long.MAX_VALUE, now)
                == Ticket.State.WAITING) {
            proceed(shares.startWaiting(now));
        } else {
            proceed(List.of(request));
        }
    }

    private void proceed(List<Ticket> decided) {
        for (Ticket ticket : decided) {
            Request request = (Request) ticket;
            Client client = request.client;
            if (request.state() == Ticket.State.SHED) {
                client.shed++;
                after(RETRY_AFTER_NANOS, () -> send(client, request.pauseNanos));
            } else {
                long waitedNanos = TIMEOUT_NANOS - request.remainingNanos();
                client.longestWaitNanos = Math.max(client.longestWaitNanos, waitedNanos);
                runnable.add(request);
                if (runnable.size() == 1) {
                    serveNext();
                }
            }
        }
    }

    private void serveNext() {
        long step = Math.min(STEP, runnable.element().workLeft);
        after(
                step * NANOS_PER_UNIT,
                () -> {
                    Request request = runnable.remove();
                    request.workLeft -= step;
                    if (request.workLeft > 0) {
                        runnable.add(request);
                    } else {
                        after(request.client.replicaNanos, () -> end(request));
                    }
                    if (!runnable.isEmpty()) {
                        serveNext();
                    }
                });
    }

    private void end(Request request) {
        Client client = request.client;
        if (isCounting) {
            client.completedWork += request.work;
            client.latencyNanos.accept(scheduler.now() - request.sentNanos);
        }
        proceed(coordinators.get(client.coordinator).end(request, request.work, scheduler.now()));
        after(request.pauseNanos, () -> send(request.client, request.pauseNanos));
    }

    private void tick() {
        long queued = runnable.stream().mapToLong(each -> Math.min(STEP, each.workLeft)).sum();
        coordinators.forEach(
                shares -> proceed(shares.tick(queued * NANOS_PER_UNIT, scheduler.now())));
        after(FairShares.TICK_NANOS, this::tick);
    }

    private void after(long nanos, Runnable task) {
        scheduler.after(nanos, "shares", task);
    }
}
