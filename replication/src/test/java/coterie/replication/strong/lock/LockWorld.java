package coterie.replication.strong.lock;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import coterie.storage.binary.MalformedException;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Virtual time, and linearizable keys in memory whose answers may get lost. */
final class LockWorld {

    /** What becomes of a request to a key. */
    enum Fate {
        ANSWERED,
        /** It takes effect, but nobody learns of it. */
        ANSWER_LOST,
        /** Nothing happens, but nobody can be sure of it. */
        REQUEST_LOST,
        /** It takes effect long after it was given up. */
        LATE
    }

    static final Failure UNKNOWN =
            new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.UNKNOWN);

    final VirtualTime time = new VirtualTime();
    private final Map<Key, StrongOutcome.Found> values = new HashMap<>();
    private final RandomGenerator random;
    private final LongSupplier delayNanos;
    private final Supplier<Fate> fates;
    private long numbers;

    @Nullable LockFault fault;

    /** Every state that any lock has had. */
    final List<LockState> states = new ArrayList<>();

    /** When each request to a key was sent. */
    final List<Long> asked = new ArrayList<>();

    LockWorld(RandomGenerator random, LongSupplier delayNanos, Supplier<Fate> fates) {
        this.random = random;
        this.delayNanos = delayNanos;
        this.fates = fates;
    }

    /**
     * A node's view of this world.
     *
     * @param rate how fast its clock goes
     */
    LockPort port(double rate) {
        return new LockPort() {
            @Override
            public long nanos() {
                return clock(rate);
            }

            @Override
            public RandomGenerator random() {
                return random;
            }

            @Override
            public void after(long nanos, Runnable task) {
                time.later((long) (nanos / rate), task);
            }

            @Override
            public void strong(StrongRequest request, Consumer<StrongOutcome> listener) {
                ask(request, listener);
            }
        };
    }

    long clock(double rate) {
        return (long) (time.nanos() * rate);
    }

    private void ask(StrongRequest request, Consumer<StrongOutcome> listener) {
        asked.add(time.nanos());
        Fate fate = fates.get();
        Runnable givenUp = () -> listener.accept(UNKNOWN);
        switch (fate) {
            case ANSWERED ->
                    time.later(
                            delayNanos.getAsLong(),
                            () -> {
                                StrongOutcome outcome = apply(request);
                                time.later(delayNanos.getAsLong(), () -> listener.accept(outcome));
                            });
            case ANSWER_LOST, LATE -> {
                long late = fate == Fate.LATE ? TimeUnit.SECONDS.toNanos(random.nextInt(9)) : 0;
                time.later(late + delayNanos.getAsLong(), () -> apply(request));
                time.later(request.timeoutNanos(), givenUp);
            }
            case REQUEST_LOST -> time.later(request.timeoutNanos(), givenUp);
        }
    }

    private StrongOutcome apply(StrongRequest request) {
        StrongOutcome.Found present = values.get(request.key());
        if (!(request.action() instanceof StrongRequest.Change change)) {
            return present == null ? StrongOutcome.Absent.ABSENT : present;
        }
        Version version = present == null ? null : present.version();
        if (!(change.value() instanceof Content content)) {
            throw new AssertionError("a lock was deleted, and its tokens with it");
        }
        LockState after = state(content);
        long token = present == null ? 0 : state(present.content()).token();
        boolean isBlind = fault == LockFault.JUDGED_BEFORE && after.token() == token + 1;
        if (!holds(change.condition(), version) && !isBlind) {
            return new StrongOutcome.ConditionFailed(version);
        }
        boolean isUnseen =
                fault == LockFault.WATCH_GOES_ON && after.isHeld() && after.token() == token;
        Version next = isUnseen && version != null ? version : new Version(1, ++numbers);
        values.put(request.key(), new StrongOutcome.Found(next, after.encode()));
        if (fault == LockFault.TOKEN_RESTARTS && !after.isHeld()) {
            values.remove(request.key());
        }
        states.add(after);
        return new StrongOutcome.Changed(next);
    }

    private static boolean holds(Condition condition, @Nullable Version version) {
        return switch (condition) {
            case Condition.Always _ -> throw new AssertionError("a lock was changed unseen");
            case Condition.Absent _ -> version == null;
            case Condition.Unchanged unchanged -> unchanged.since().equals(version);
        };
    }

    private static LockState state(Content content) {
        try {
            return LockState.decode(content);
        } catch (MalformedException e) {
            throw new AssertionError(e);
        }
    }
}
