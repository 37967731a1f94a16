package coterie.features.strong.lock;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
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

/**
 * Linearizable in-memory keys in virtual time, for lock tests. Requests and responses can be lost
 * or delayed.
 */
final class FakeLockStore {

    /** How the network treats a request. */
    enum RequestDelivery {
        NORMAL,
        /** The request takes effect, but the caller times out. */
        RESPONSE_LOST,
        /** The request has no effect, and the caller times out. */
        REQUEST_LOST,
        /** The caller times out, and the request takes effect after a long delay. */
        LATE
    }

    static final Failure UNKNOWN_OUTCOME_FAILURE =
            new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.UNKNOWN);

    final VirtualTime time = new VirtualTime();
    private final Map<Key, StrongOutcome.Found> values = new HashMap<>();
    private final RandomGenerator random;
    private final LongSupplier delayNanos;
    private final Supplier<RequestDelivery> deliveries;
    private long versionCount;
    int removals;
    boolean hasProvisionalFencingFloor;

    @Nullable LockFault fault;

    /** Every state with a token that any lock has had. */
    final List<LockState> stateHistory = new ArrayList<>();

    /** When each request to a key was sent. */
    final List<Long> requestTimes = new ArrayList<>();

    FakeLockStore(
            RandomGenerator random, LongSupplier delayNanos, Supplier<RequestDelivery> deliveries) {
        this.random = random;
        this.delayNanos = delayNanos;
        this.deliveries = deliveries;
    }

    /**
     * Creates the port of one node.
     *
     * @param clockRate the speed of the node's clock, where 1 is exact
     */
    LockPort port(double clockRate) {
        return new LockPort() {
            @Override
            public long nanos() {
                return localNanos(clockRate);
            }

            @Override
            public RandomGenerator random() {
                return random;
            }

            @Override
            public void schedule(long nanos, Runnable task) {
                time.schedule((long) (nanos / clockRate), task);
            }

            @Override
            public void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
                simulateRequest(request, listener);
            }

            @Override
            public boolean hasProvisionalFencingFloor() {
                return hasProvisionalFencingFloor;
            }
        };
    }

    long localNanos(double clockRate) {
        return (long) (time.nanos() * clockRate);
    }

    private void simulateRequest(StrongRequest request, Consumer<StrongOutcome> listener) {
        requestTimes.add(time.nanos());
        RequestDelivery delivery = deliveries.get();
        Runnable onTimeout = () -> listener.accept(UNKNOWN_OUTCOME_FAILURE);
        switch (delivery) {
            case NORMAL ->
                    time.schedule(
                            delayNanos.getAsLong(),
                            () -> {
                                StrongOutcome outcome = apply(request);
                                time.schedule(
                                        delayNanos.getAsLong(), () -> listener.accept(outcome));
                            });
            case RESPONSE_LOST, LATE -> {
                long extraDelayNanos =
                        delivery == RequestDelivery.LATE
                                ? TimeUnit.SECONDS.toNanos(random.nextInt(9))
                                : 0;
                time.schedule(extraDelayNanos + delayNanos.getAsLong(), () -> apply(request));
                time.schedule(request.timeoutNanos(), onTimeout);
            }
            case REQUEST_LOST -> time.schedule(request.timeoutNanos(), onTimeout);
        }
    }

    private StrongOutcome apply(StrongRequest request) {
        StrongOutcome.Found current = values.get(request.key());
        if (!(request.action() instanceof StrongRequest.Change change)) {
            return current == null ? StrongOutcome.Absent.ABSENT : current;
        }
        Version version = current == null ? null : current.version();
        if (!(change.value() instanceof Content content)) {
            return remove(request.key(), change.condition(), version);
        }
        LockState after = decodeState(content);
        if (request.key().equals(LockName.REMOVED_LOCKS) || after.equals(LockState.PLACEHOLDER)) {
            return storeBookkeeping(request.key(), change.condition(), version, content);
        }
        long token = current == null ? 0 : decodeState(current.content()).token();
        boolean skipsCondition =
                fault == LockFault.UNCONDITIONAL_TAKEOVER && after.token() == token + 1;
        if (!isConditionMet(change.condition(), version) && !skipsCondition) {
            return new StrongOutcome.ConditionFailed(version);
        }
        boolean keepsVersion =
                fault == LockFault.RENEWAL_KEEPS_VERSION
                        && after.isHeld()
                        && after.token() == token;
        Version next = keepsVersion && version != null ? version : new Version(1, ++versionCount);
        values.put(request.key(), new StrongOutcome.Found(next, after.encode()));
        if (fault == LockFault.TOKEN_RESTARTS && !after.isHeld()) {
            values.remove(request.key());
        }
        stateHistory.add(after);
        return new StrongOutcome.Changed(next);
    }

    private StrongOutcome remove(Key key, Condition condition, @Nullable Version version) {
        if (!isConditionMet(condition, version) && fault != LockFault.UNCONDITIONAL_REMOVAL) {
            return new StrongOutcome.ConditionFailed(version);
        }
        values.remove(key);
        removals++;
        return new StrongOutcome.Changed(null);
    }

    private StrongOutcome storeBookkeeping(
            Key key, Condition condition, @Nullable Version version, Content content) {
        if (!isConditionMet(condition, version)) {
            return new StrongOutcome.ConditionFailed(version);
        }
        Version next = new Version(1, ++versionCount);
        values.put(key, new StrongOutcome.Found(next, content));
        return new StrongOutcome.Changed(next);
    }

    StrongOutcome.@Nullable Found value(Key key) {
        return values.get(key);
    }

    private static boolean isConditionMet(Condition condition, @Nullable Version version) {
        return switch (condition) {
            case Condition.Always _ ->
                    throw new AssertionError("a lock was written without a condition");
            case Condition.Absent _ -> version == null;
            case Condition.Unchanged unchanged -> unchanged.version().equals(version);
        };
    }

    static LockState decodeState(Content content) {
        try {
            return LockState.decode(content);
        } catch (MalformedException e) {
            throw new AssertionError(e);
        }
    }
}
