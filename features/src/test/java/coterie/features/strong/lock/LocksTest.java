package coterie.features.strong.lock;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.features.strong.lock.FakeLockStore.RequestDelivery;
import coterie.storage.version.Content;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Tests individual lock requests against a fake store. */
class LocksTest {

    private static final LockName NAME = new LockName("backup");
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The one-way delay of requests and responses. */
    private static final long ONE_WAY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Deque<RequestDelivery> deliveries = new ArrayDeque<>();
    private final FakeLockStore store =
            new FakeLockStore(
                    new SplittableRandom(7),
                    () -> ONE_WAY_DELAY_NANOS,
                    () -> Objects.requireNonNullElse(deliveries.poll(), RequestDelivery.NORMAL));
    private final Locks locks = new Locks(store.port(1));

    private List<LockOutcome> submit(LockRequest request) {
        List<LockOutcome> outcomes = new ArrayList<>();
        locks.request(request, TIMEOUT_NANOS, () -> true, outcomes::add);
        return outcomes;
    }

    /** Runs a request that does not wait for the lock, and returns its outcome. */
    private LockOutcome execute(LockRequest request) {
        List<LockOutcome> outcomes = submit(request);
        for (int steps = 0; outcomes.isEmpty() && steps < 10_000; steps++) {
            store.time.advanceNanos(ONE_WAY_DELAY_NANOS);
        }
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private static LockRequest acquire(String owner, int waitSeconds) {
        return new LockRequest.Acquire(NAME, owner, TTL, Duration.ofSeconds(waitSeconds));
    }

    private static LockRequest renew(long token) {
        return new LockRequest.Renew(NAME, token);
    }

    private static LockRequest release(long token) {
        return new LockRequest.Release(NAME, token);
    }

    private static LockOutcome held(long token) {
        return new LockOutcome.Held(token, TTL);
    }

    private void advanceSeconds(double seconds) {
        store.time.advanceNanos((long) (seconds * 1e9));
    }

    @Test
    void eachHolderGetsTheNextToken() {
        assertThat(execute(acquire("a", 0))).isEqualTo(held(1));
        assertThat(execute(acquire("b", 0))).isEqualTo(new LockOutcome.Locked("a"));
        assertThat(execute(release(1))).isEqualTo(LockOutcome.Released.RELEASED);
        assertThat(execute(acquire("b", 0))).isEqualTo(held(2));
        assertThat(execute(new LockRequest.Acquire(new LockName("other"), "c", TTL, Duration.ZERO)))
                .isEqualTo(held(1));
    }

    @Test
    void aDelayedAcquisitionDoesNotRepeatTheTokenOfARemovedLock() {
        List<Runnable> delayedWrites = new ArrayList<>();
        LockPort direct = store.port(1);
        LockPort slow =
                new LockPort() {
                    @Override
                    public long nanos() {
                        return direct.nanos();
                    }

                    @Override
                    public RandomGenerator random() {
                        return direct.random();
                    }

                    @Override
                    public void schedule(long delayNanos, Runnable task) {
                        direct.schedule(delayNanos, task);
                    }

                    @Override
                    public void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
                        if (request.action() instanceof StrongRequest.Change change
                                && change.value() instanceof Content content
                                && FakeLockStore.decodeState(content).token() == 1) {
                            delayedWrites.add(() -> direct.execute(request, listener));
                        } else {
                            direct.execute(request, listener);
                        }
                    }
                };
        List<LockOutcome> outcomes = new ArrayList<>();
        new Locks(slow).request(acquire("slow", 0), TIMEOUT_NANOS, () -> true, outcomes::add);
        advanceSeconds(.1);
        assertThat(execute(acquire("a", 0))).isEqualTo(held(1));
        execute(release(1));
        StrongOutcome.Found released = store.value(NAME.key());
        new LockRemover(direct::nanos, direct::execute)
                .remove(NAME.key(), released.version(), released.content(), () -> {});
        advanceSeconds(.1);
        assertThat(store.value(NAME.key())).isNull();
        assertThat(execute(renew(1))).isEqualTo(LockOutcome.Lost.LOST);
        assertThat(execute(renew(2))).isEqualTo(new LockOutcome.UnknownToken(2, 0));

        delayedWrites.getFirst().run();
        advanceSeconds(.1);

        assertThat(outcomes).containsExactly(held(2));
    }

    @Test
    void noTokenIsIssuedWhileTheFencingFloorIsProvisional() {
        store.hasProvisionalFencingFloor = true;
        assertThat(execute(acquire("a", 0))).isInstanceOf(LockOutcome.Failed.class);
        List<LockOutcome> outcomes = submit(acquire("b", 0));
        advanceSeconds(2);
        assertThat(outcomes).isEmpty();

        store.hasProvisionalFencingFloor = false;
        advanceSeconds(1.1);

        assertThat(outcomes).containsExactly(held(1));
    }

    @Test
    void waiterAcquiresLockSoonAfterItsRelease() {
        execute(acquire("a", 0));
        List<LockOutcome> waiterOutcomes = submit(acquire("b", 9));
        advanceSeconds(5);
        assertThat(waiterOutcomes).isEmpty();
        execute(release(1));
        advanceSeconds(1.1);
        assertThat(waiterOutcomes).containsExactly(held(2));
    }

    @Test
    void acquireThatTimesOutReturnsTheCurrentOwner() {
        execute(acquire("a", 0));
        List<LockOutcome> waiterOutcomes = submit(acquire("b", 4));
        advanceSeconds(3.9);
        assertThat(waiterOutcomes).isEmpty();
        advanceSeconds(.2);
        assertThat(waiterOutcomes).containsExactly(new LockOutcome.Locked("a"));
    }

    @Test
    void lockIsTakenOverAfterBeingUnchangedFor103PercentOfItsTtl() {
        execute(acquire("a", 0));
        advanceSeconds(100);
        Locks otherNode = new Locks(store.port(1));
        List<LockOutcome> waiterOutcomes = new ArrayList<>();
        otherNode.request(acquire("b", 50), TIMEOUT_NANOS, () -> true, waiterOutcomes::add);
        advanceSeconds(10.3);
        assertThat(waiterOutcomes).isEmpty();
        advanceSeconds(.1);
        assertThat(waiterOutcomes).containsExactly(held(2));
    }

    @Test
    void renewalRestartsTheTtlForWaiters() {
        execute(acquire("a", 0));
        List<LockOutcome> waiterOutcomes = submit(acquire("b", 50));
        advanceSeconds(9);
        assertThat(execute(renew(1))).isEqualTo(held(1));
        advanceSeconds(10.2);
        assertThat(waiterOutcomes).isEmpty();
        advanceSeconds(1.3);
        assertThat(waiterOutcomes).containsExactly(held(2));
    }

    @Test
    void expiryIsTrackedAcrossRequestsThatDoNotWait() {
        execute(acquire("a", 0));
        assertThat(execute(acquire("b", 0))).isEqualTo(new LockOutcome.Locked("a"));
        advanceSeconds(10.2);
        assertThat(execute(acquire("b", 0))).isEqualTo(new LockOutcome.Locked("a"));
        advanceSeconds(.1);
        assertThat(execute(acquire("b", 0))).isEqualTo(held(2));
    }

    @Test
    void expiredLockCanBeRenewedIfNoOtherClientAcquiredIt() {
        execute(acquire("a", 0));
        advanceSeconds(60);
        assertThat(execute(renew(1))).isEqualTo(held(1));
        assertThat(execute(acquire("b", 0))).isEqualTo(new LockOutcome.Locked("a"));
    }

    @Test
    void onlyTheTokenThatHoldsTheLockRenewsAndReleasesIt() {
        assertThat(execute(renew(1))).isEqualTo(new LockOutcome.UnknownToken(1, 0));
        execute(acquire("a", 0));
        execute(release(1));
        assertThat(execute(renew(1))).isEqualTo(LockOutcome.Lost.LOST);
        assertThat(execute(release(1))).isEqualTo(LockOutcome.Released.RELEASED);
        execute(acquire("b", 0));
        assertThat(execute(renew(1))).isEqualTo(new LockOutcome.Locked("b"));
        assertThat(execute(release(1))).isEqualTo(new LockOutcome.Locked("b"));
        assertThat(execute(release(3))).isEqualTo(new LockOutcome.UnknownToken(3, 2));
        assertThat(execute(renew(2))).isEqualTo(held(2));
        execute(release(2));
        assertThat(execute(release(1))).isEqualTo(LockOutcome.Lost.LOST);
    }

    @Test
    void requestRecognisesItsOwnWriteAfterALostResponse() {
        // The first acquisition writes twice, and reads the lock again after each lost response.
        deliveries.addAll(List.of(RequestDelivery.NORMAL, RequestDelivery.RESPONSE_LOST));
        deliveries.addAll(
                List.of(
                        RequestDelivery.NORMAL,
                        RequestDelivery.NORMAL,
                        RequestDelivery.RESPONSE_LOST));
        assertThat(execute(acquire("a", 0))).isEqualTo(held(1));
        deliveries.addAll(List.of(RequestDelivery.NORMAL, RequestDelivery.RESPONSE_LOST));
        assertThat(execute(renew(1))).isEqualTo(held(1));
        deliveries.addAll(List.of(RequestDelivery.NORMAL, RequestDelivery.RESPONSE_LOST));
        assertThat(execute(release(1))).isEqualTo(LockOutcome.Released.RELEASED);
        assertThat(store.stateHistory).hasSize(3);
    }

    @Test
    void lostWriteIsRetried() {
        deliveries.addAll(List.of(RequestDelivery.NORMAL, RequestDelivery.REQUEST_LOST));
        assertThat(execute(acquire("a", 0))).isEqualTo(held(1));
        assertThat(store.stateHistory).hasSize(1);
    }

    @Test
    void requestReportsUnknownOutcomeWhenAllRetriesFail() {
        deliveries.add(RequestDelivery.NORMAL);
        for (int i = 0; i < 99; i++) {
            deliveries.add(RequestDelivery.REQUEST_LOST);
        }
        assertThat(execute(acquire("a", 0)))
                .isEqualTo(new LockOutcome.Failed(FakeLockStore.UNKNOWN_OUTCOME_FAILURE));
        assertThat(store.time.nanos())
                .isBetween(TIMEOUT_NANOS / 2, TIMEOUT_NANOS + 10 * ONE_WAY_DELAY_NANOS);
    }

    @Test
    void waitersBeyondTheLimitAreRejected() {
        execute(acquire("a", 0));
        List<LockOutcome> waiterOutcomes = new ArrayList<>();
        for (int i = 0; i < Locks.MAX_WAITING; i++) {
            locks.request(acquire("b" + i, 5), TIMEOUT_NANOS, () -> true, waiterOutcomes::add);
        }
        advanceSeconds(.1);
        assertThat(waiterOutcomes).isEmpty();
        assertThat(execute(acquire("c", 5)))
                .isEqualTo(new LockOutcome.Failed(Failure.Overloaded.OVERLOADED));
        assertThat(execute(acquire("c", 0))).isEqualTo(new LockOutcome.Locked("a"));
        advanceSeconds(5);
        assertThat(waiterOutcomes)
                .hasSize(Locks.MAX_WAITING)
                .containsOnly(new LockOutcome.Locked("a"));
        List<LockOutcome> next = submit(acquire("c", 5));
        advanceSeconds(1);
        assertThat(next).isEmpty();
    }

    @Test
    void waitersPollWithBackoffAndJitter() {
        execute(acquire("a", 0));
        store.requestTimes.clear();
        for (int i = 0; i < 100; i++) {
            submit(acquire("b" + i, 9));
        }
        advanceSeconds(8);
        List<Long> lateRequestTimes =
                store.requestTimes.stream()
                        .filter(nanos -> nanos > TimeUnit.SECONDS.toNanos(6))
                        .toList();
        assertThat(lateRequestTimes).hasSizeBetween(150, 500);
        assertThat(lateRequestTimes.stream().distinct().count())
                .isGreaterThan(lateRequestTimes.size() * 9L / 10);
    }

    @Test
    void waitIsAbandonedWhenTheClientDisconnects() {
        execute(acquire("a", 0));
        List<LockOutcome> waiterOutcomes = new ArrayList<>();
        boolean[] isClientConnected = {true};
        locks.request(
                acquire("b", 50), TIMEOUT_NANOS, () -> isClientConnected[0], waiterOutcomes::add);
        advanceSeconds(2);
        isClientConnected[0] = false;
        execute(release(1));
        advanceSeconds(1.1);
        assertThat(waiterOutcomes).containsExactly(LockOutcome.Abandoned.ABANDONED);
        assertThat(execute(acquire("c", 0))).isEqualTo(held(2));
    }
}
