package coterie.http.edge;

import coterie.cluster.membership.ClusterView;
import coterie.cluster.status.SlowRequest;
import coterie.http.protocol.Problem;
import coterie.http.usage.RequestMeter;
import coterie.node.admission.FairShares;
import coterie.node.admission.Lane;
import coterie.node.admission.Ticket;
import coterie.node.admission.Work;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Starts each request for data when {@link FairShares} gives it its turn, or sheds it. */
public final class AdmissionControl {

    private static final int MAX_WAITING = 8192;

    /**
     * A feed or a lock may wait for a change, and the edge cannot see when its work has ended. It
     * counts as work for at most this long.
     */
    private static final long WAIT_WORK_MILLIS = 50;

    private final RequestMeter meter;
    private final ClusterView cluster;

    /** Also its own lock. */
    private final FairShares shares;

    private final LoopDelay delay;
    private volatile LongSupplier nanoClock = System::nanoTime;

    /** A request's place in the queue, and then in the window. */
    final class Turn extends Ticket {
        private final HttpExchange exchange;
        private final int count;
        private final Consumer<Turn> onAdmitted;
        private final Runnable onShed;

        /** The callbacks run on the exchange's event loop. */
        Turn(
                HttpExchange exchange,
                int count,
                long knownWork,
                long timeoutNanos,
                boolean isContinuation,
                Consumer<Turn> onAdmitted,
                Runnable onShed) {
            super(count, knownWork, timeoutNanos, isContinuation);
            this.exchange = exchange;
            this.count = count;
            this.onAdmitted = onAdmitted;
            this.onShed = onShed;
        }

        /** See {@link FairShares#end}. */
        void end(long work) {
            decide(nowNanos -> shares.end(this, work, nowNanos));
        }

        private void release() {
            decide(nowNanos -> shares.release(this, nowNanos));
        }

        private void proceed() {
            if (state() == State.SHED) {
                meter.recordShed(count);
                onShed.run();
            } else {
                onAdmitted.accept(this);
            }
        }
    }

    AdmissionControl(ClusterView cluster, RequestMeter meter, List<EventExecutor> loops) {
        this.cluster = cluster;
        this.meter = meter;
        this.shares = new FairShares(loops.size(), cluster::reportSlowRequest, System.nanoTime());
        this.delay =
                new LoopDelay(
                        loops,
                        this::needsTicks,
                        delayNanos -> decide(nowNanos -> shares.tick(delayNanos, nowNanos)));
        cluster.setSlowRequestListener(this::onSlowRequest);
    }

    private void onSlowRequest(SlowRequest request) {
        synchronized (shares) {
            shares.onSlowRequest(request, nanoClock.getAsLong());
        }
    }

    /** Replaces the clock that measures waits. For tests. */
    void setClock(LongSupplier clock) {
        nanoClock = clock;
    }

    public List<FairShares.Slowed> slowed() {
        synchronized (shares) {
            return shares.slowed();
        }
    }

    private boolean needsTicks() {
        synchronized (shares) {
            return shares.needsTicks();
        }
    }

    /**
     * Starts a request when it has its turn, or rejects it as overloaded. Its {@linkplain
     * RequestTelemetry#setUse use} names its bucket and its kind.
     *
     * @param body released if the request is rejected, its client has disconnected, or starting it
     *     throws; null if the request has no body
     * @param onAdmitted receives the remaining timeout in nanoseconds
     */
    public void admit(
            HttpExchange exchange,
            long timeoutNanos,
            @Nullable BodyReader body,
            LongConsumer onAdmitted) {
        admitUnlessAbandoned(
                turnOf(exchange, timeoutNanos, body, onAdmitted),
                exchange.telemetry().bucket(),
                exchange.telemetry().lane());
    }

    /** Starts a read of a request that counts as a watcher, or rejects it as overloaded. */
    public void admitWatch(HttpExchange exchange, long timeoutNanos, LongConsumer onAdmitted) {
        // Each watch has one such read. The further room is for those whose clients have left.
        admit(
                turnOf(exchange, timeoutNanos, null, onAdmitted),
                exchange.telemetry().bucket(),
                Lane.WAIT,
                exchange.watchersOnNode() + MAX_WAITING);
    }

    /**
     * Admits a batch before its body is parsed, so that rejecting it costs little. It waits in the
     * queue of its first bucket.
     *
     * @param body see {@link #admit}
     */
    public void admitUnparsed(
            HttpExchange exchange,
            long timeoutNanos,
            BodyReader body,
            byte[] json,
            Runnable parse) {
        exchange.telemetry().addWork(Work.ofBytes(json.length));
        exchange.telemetry().setBucketOf(json);
        admitUnlessAbandoned(
                turnOf(exchange, timeoutNanos, body, _ -> parse.run()),
                exchange.telemetry().bucket(),
                Lane.BULK);
    }

    /** Admits a group of a batch's requests. The caller must end the turn if it starts. */
    void admitGroup(Turn turn, String bucket) {
        admitUnlessAbandoned(turn, bucket, Lane.BULK);
    }

    private void admitUnlessAbandoned(Turn turn, String bucket, Lane lane) {
        if (!cluster.mayHaveBacklog()) {
            admit(turn, bucket, lane, MAX_WAITING);
            return;
        }
        // The next poll reveals a disconnect behind the request. Such a client may long have
        // continued at another node, and its old write would undo its newer ones.
        HttpExchange exchange = turn.exchange;
        Runnable afterPoll =
                () -> {
                    if (!exchange.isDone() && exchange.client().hasUnreportedDisconnect()) {
                        turn.onShed.run();
                    } else {
                        admit(turn, bucket, lane, MAX_WAITING);
                    }
                };
        EventLoop loop = exchange.eventLoop();
        loop.execute(() -> {
            var _ = loop.schedule(() -> exchange.runGuarded(afterPoll), 1, TimeUnit.NANOSECONDS);
        });
    }

    private void admit(Turn turn, String bucket, Lane lane, long maxWaiting) {
        String caller = turn.exchange.telemetry().callerOrAddress();
        long nowNanos = nanoClock.getAsLong();
        Ticket.State state;
        synchronized (shares) {
            state = shares.admit(turn, caller, bucket, lane, maxWaiting, nowNanos);
        }
        if (state == Ticket.State.WAITING) {
            decide(shares::startWaiting);
            delay.start();
        } else {
            turn.proceed();
        }
    }

    /** Takes a step with the current time, and continues the requests that it starts or sheds. */
    private void decide(LongFunction<List<Ticket>> step) {
        List<Ticket> decided;
        synchronized (shares) {
            decided = step.apply(nanoClock.getAsLong());
        }
        for (int i = 0; i < decided.size(); i++) {
            Turn turn = (Turn) decided.get(i);
            // Unlike a plain task, a timer lets the loop poll first, and so notice a disconnect.
            Runnable proceed = () -> turn.exchange.runGuarded(turn::proceed);
            var _ = turn.exchange.eventLoop().schedule(proceed, 1, TimeUnit.NANOSECONDS);
        }
    }

    private Turn turnOf(
            HttpExchange exchange,
            long timeoutNanos,
            @Nullable BodyReader body,
            LongConsumer onAdmitted) {
        exchange.endTurn();
        return new Turn(
                exchange,
                1,
                exchange.telemetry().work(),
                timeoutNanos,
                false,
                turn -> start(turn, body, onAdmitted),
                () -> {
                    BodyReader.releaseIfAny(body);
                    exchange.sendProblem(Problem.beyondShare());
                });
    }

    private static void start(Turn turn, @Nullable BodyReader body, LongConsumer onAdmitted) {
        HttpExchange exchange = turn.exchange;
        if (exchange.isDone() || !exchange.beginTurn(turn)) {
            turn.end(0);
            BodyReader.releaseIfAny(body);
            exchange.abandon();
            return;
        }
        if (exchange.telemetry().lane() == Lane.WAIT && !exchange.telemetry().isWatch()) {
            var _ =
                    exchange.eventLoop()
                            .schedule(turn::release, WAIT_WORK_MILLIS, TimeUnit.MILLISECONDS);
        }
        try {
            onAdmitted.accept(turn.remainingNanos());
        } catch (Throwable failure) {
            BodyReader.releaseIfAny(body);
            exchange.handleFailure(failure);
        }
    }
}
