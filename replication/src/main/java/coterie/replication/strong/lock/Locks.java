package coterie.replication.strong.lock;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Backoff;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.Version;
import coterie.storage.binary.MalformedException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes lock requests. Used only on the thread of its port.
 *
 * <p>No clock is shared. The holder counts its TTL from when it sent the request. Others count from
 * when a replica first stored that request's write, which is later. They wait 3% longer, because
 * two clocks with 1% drift each can differ by a factor of 1.01 / 0.99 = 1.0202.
 */
public final class Locks {

    /** So many requests may wait for locks at once. */
    public static final int MAX_WAITING = 1_000;

    private static final Backoff PAUSES = new Backoff(50_000_000L, 1_000_000_000L);
    private static final long MIN_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final LockPort port;
    private final LockVersionTimes sightings = new LockVersionTimes();
    private int waiting;

    /** Locks that are kept in the strong keys behind the port. */
    public Locks(LockPort port) {
        this.port = port;
    }

    /**
     * Carries out a request.
     *
     * @param timeoutNanos after which it fails, not counting how long it waits for the lock
     * @param isWanted asked while it waits: whether there still is somebody to take the lock
     */
    public void request(
            LockRequest request,
            long timeoutNanos,
            BooleanSupplier isWanted,
            Consumer<LockOutcome> listener) {
        new Operation(request, timeoutNanos, isWanted, listener).look();
    }

    /** For how long a lock must have been seen unchanged before others may take it. */
    static long runsOutAfterNanos(Duration ttl) {
        return ttl.toNanos() / 100 * 103;
    }

    /**
     * A write that may still take effect while the lock has the version that the write expects.
     *
     * @param base the version that it was to replace, or null for none
     */
    private record Unsettled(@Nullable Version base, Failure failure) {}

    private final class Operation {

        private final LockAttempt attempt;
        private final long timeoutNanos;
        private final BooleanSupplier isWanted;
        private final Consumer<LockOutcome> listener;
        private final long startedNanos = port.nanos();
        private final long waitNanos;
        private int pauses;
        private boolean isWaiting;
        private @Nullable Unsettled unsettled;

        Operation(
                LockRequest request,
                long timeoutNanos,
                BooleanSupplier isWanted,
                Consumer<LockOutcome> listener) {
            this.attempt = new LockAttempt(request, port.random().nextLong());
            this.timeoutNanos = timeoutNanos;
            this.isWanted = isWanted;
            this.listener = listener;
            this.waitNanos =
                    request instanceof LockRequest.Take take ? take.maxWait().toNanos() : 0;
        }

        void look() {
            ask(StrongRequest.Read.READ, this::found);
        }

        private void ask(StrongRequest.Action action, Consumer<StrongOutcome> answered) {
            // Half of the time is left for finding out what has become of a write.
            long half = Math.min(timeoutNanos, leftNanos() / 2);
            port.strong(
                    new StrongRequest(
                            attempt.request().name().key(),
                            action,
                            null,
                            Math.max(half, MIN_TIMEOUT_NANOS)),
                    answered);
        }

        private long leftNanos() {
            return leftToWaitNanos() + timeoutNanos;
        }

        private long leftToWaitNanos() {
            return startedNanos + waitNanos - port.nanos();
        }

        private void found(StrongOutcome outcome) {
            switch (outcome) {
                case StrongOutcome.Found found -> {
                    try {
                        go(found.version(), LockState.decode(found.content()), found.ageNanos());
                    } catch (MalformedException e) {
                        end(new LockOutcome.Failed(LockState.unreadable(e)));
                    }
                }
                case StrongOutcome.Absent _ -> go(null, null, 0);
                case Failure failure -> failed(failure);
                case StrongOutcome.Changed _,
                        StrongOutcome.ConditionFailed _,
                        StrongOutcome.Fenced _,
                        StrongOutcome.IdInUse _,
                        StrongOutcome.Unresolved _ ->
                        throw new IllegalStateException("a read ended in " + outcome);
            }
        }

        /** Takes the next step from what the lock is now. */
        private void go(@Nullable Version version, @Nullable LockState state, long ageNanos) {
            if (unsettled != null && !Objects.equals(unsettled.base(), version)) {
                unsettled = null;
            }
            long toRunOutNanos = 0;
            if (version != null && state != null && state.isHeld()) {
                long now = port.nanos();
                long seenNanos =
                        now
                                - sightings.seen(
                                        attempt.request().name().key(), version, now - ageNanos);
                toRunOutNanos = runsOutAfterNanos(state.ttl()) - seenNanos;
            }
            switch (attempt.next(state, toRunOutNanos <= 0)) {
                case LockAttempt.Step.Write write -> write(version, write.next());
                case LockAttempt.Step.Answer(LockOutcome.Locked _) when leftToWaitNanos() > 0 ->
                        await(toRunOutNanos);
                case LockAttempt.Step.Answer answer -> end(answer.outcome());
            }
        }

        private void write(@Nullable Version base, LockState next) {
            Condition condition =
                    base == null ? Condition.Absent.ABSENT : new Condition.Unchanged(base);
            ask(
                    new StrongRequest.Change(condition, next.encode()),
                    outcome -> written(outcome, base, next));
        }

        private void written(StrongOutcome outcome, @Nullable Version base, LockState next) {
            switch (outcome) {
                case StrongOutcome.Changed changed -> go(changed.version(), next, 0);
                case StrongOutcome.ConditionFailed _ -> look();
                case Failure failure -> {
                    if (failure instanceof Failure.QuorumNotMet missed
                            && missed.outcome() == Failure.Outcome.UNKNOWN) {
                        unsettled = new Unsettled(base, failure);
                    }
                    failed(failure);
                }
                case StrongOutcome.Found _,
                        StrongOutcome.Absent _,
                        StrongOutcome.Fenced _,
                        StrongOutcome.IdInUse _,
                        StrongOutcome.Unresolved _ ->
                        throw new IllegalStateException("a write ended in " + outcome);
            }
        }

        /** Tries again where something hangs on it: a write's outcome, or a wait. */
        private void failed(Failure failure) {
            long pause = PAUSES.nanos(pauses++, port.random());
            if ((unsettled == null && !isWaiting) || leftNanos() <= pause) {
                end(new LockOutcome.Failed(unsettled == null ? failure : unsettled.failure()));
            } else {
                port.after(pause, this::proceed);
            }
        }

        private void await(long toRunOutNanos) {
            if (!isWaiting) {
                if (waiting == MAX_WAITING) {
                    end(new LockOutcome.Failed(Failure.Overloaded.OVERLOADED));
                    return;
                }
                waiting++;
                isWaiting = true;
            }
            // Those that wait for the same lock see it run out at the same moment.
            long untilFree = toRunOutNanos + port.random().nextLong(PAUSES.firstNanos());
            long pause = Math.min(PAUSES.nanos(pauses++, port.random()), untilFree);
            port.after(Math.min(pause, leftToWaitNanos()), this::proceed);
        }

        private void proceed() {
            if (isWaiting && !isWanted.getAsBoolean()) {
                end(LockOutcome.Abandoned.ABANDONED);
            } else {
                look();
            }
        }

        private void end(LockOutcome outcome) {
            if (isWaiting) {
                waiting--;
            }
            listener.accept(outcome);
        }
    }
}
