package coterie.features.strong.lock;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongOutcome;
import coterie.features.strong.lock.FakeLockStore.RequestDelivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates clients that acquire, renew, release and abandon one lock through several nodes. Clocks
 * drift by up to 1%, messages can take seconds, and some writes have an unknown outcome. The lock's
 * record is removed whenever it is unused.
 */
final class LockContentionSimulation {

    private static final LockName NAME = new LockName("contended");
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long DURATION_NANOS = 300 * SECOND;
    private static final List<RequestDelivery> DELIVERIES = List.of(RequestDelivery.values());
    private static final double[] CLOCK_RATES = {.99, 1, 1.01};

    private final SplittableRandom random;
    private final FakeLockStore store;
    private final List<Locks> nodes = new ArrayList<>();
    private final List<Contender> contenders = new ArrayList<>();

    LockContentionSimulation(long seed, @Nullable LockFault fault) {
        this.random = new SplittableRandom(seed);
        this.store = new FakeLockStore(random.split(), this::randomDelay, this::randomDelivery);
        store.fault = fault;
        double clockSpeedup = fault == LockFault.DRIFT_MARGIN_TOO_SMALL ? 1.03 / 1.01 : 1;
        for (int i = 0; i < 3; i++) {
            nodes.add(new Locks(store.port(clockSpeedup * randomClockRate())));
            contenders.add(new Contender("c" + i, randomClockRate()));
        }
    }

    private double randomClockRate() {
        return CLOCK_RATES[random.nextInt(CLOCK_RATES.length)];
    }

    private long randomDelay() {
        return random.nextInt(20) == 0 ? random.nextLong(6 * SECOND) : random.nextLong(SECOND / 50);
    }

    private RequestDelivery randomDelivery() {
        return random.nextInt(10) == 0
                ? DELIVERIES.get(random.nextInt(DELIVERIES.size()))
                : RequestDelivery.NORMAL;
    }

    void run() {
        contenders.forEach(
                contender -> store.time.schedule(random.nextLong(3 * SECOND), contender::acquire));
        for (int i = 0; i < 2; i++) {
            LockPort port = store.port(1);
            removeWhenUnused(new LockRemover(port::nanos, port::execute));
        }
        store.time.advanceNanos(DURATION_NANOS);
        for (int i = 1; i < store.stateHistory.size(); i++) {
            LockState before = store.stateHistory.get(i - 1);
            LockState after = store.stateHistory.get(i);
            assertThat(after.token())
                    .as("%s, then %s", before, after)
                    .isEqualTo(before.token() + (isSameHolder(before, after) ? 0 : 1));
        }
    }

    /** Removes the record as early as is safe, so that removals race with all requests. */
    private void removeWhenUnused(LockRemover remover) {
        Runnable again =
                () ->
                        store.time.schedule(
                                random.nextLong(3 * SECOND), () -> removeWhenUnused(remover));
        StrongOutcome.Found found = store.value(NAME.key());
        if (found == null) {
            again.run();
            return;
        }
        LockState state = FakeLockStore.decodeState(found.content());
        store.time.schedule(
                state.isHeld() ? Locks.expiresAfterNanos(state.ttl()) : 0,
                () -> remover.remove(NAME.key(), found.version(), found.content(), again));
    }

    int removals() {
        return store.removals;
    }

    /** Compares owner and token, because the attempt id also changes with each renewal. */
    private static boolean isSameHolder(LockState before, LockState after) {
        return before.isHeld()
                && before.owner().equals(after.owner())
                && before.token() == after.token();
    }

    int acquisitions() {
        return (int) store.stateHistory.stream().mapToLong(LockState::token).distinct().count();
    }

    /** How often the lock went from one holder to the next without a release. */
    int takeovers() {
        int count = 0;
        for (int i = 1; i < store.stateHistory.size(); i++) {
            LockState before = store.stateHistory.get(i - 1);
            count += before.isHeld() && before.token() < store.stateHistory.get(i).token() ? 1 : 0;
        }
        return count;
    }

    private final class Contender {

        private final String name;
        private final double clockRate;
        private long token;

        /** When this client considers its lock expired, by its own clock. */
        private long expiresAtNanos = Long.MIN_VALUE;

        Contender(String name, double clockRate) {
            this.name = name;
            this.clockRate = clockRate;
        }

        private boolean believesItHoldsLock() {
            return store.localNanos(clockRate) < expiresAtNanos;
        }

        private void send(LockRequest request, Consumer<LockOutcome> onOutcome) {
            Locks node = nodes.get(random.nextInt(nodes.size()));
            store.time.schedule(
                    randomDelay(),
                    () ->
                            node.request(
                                    request,
                                    5 * SECOND,
                                    () -> true,
                                    outcome ->
                                            store.time.schedule(
                                                    randomDelay(),
                                                    () -> onOutcome.accept(outcome))));
        }

        void acquire() {
            Duration ttl = Duration.ofSeconds(random.nextInt(2, 12));
            Duration wait = Duration.ofSeconds(random.nextInt(3) * 10L);
            long sentNanos = store.localNanos(clockRate);
            send(
                    new LockRequest.Acquire(NAME, name, ttl, wait),
                    outcome -> onResponse(outcome, sentNanos));
        }

        private void renew() {
            long sentNanos = store.localNanos(clockRate);
            send(new LockRequest.Renew(NAME, token), outcome -> onResponse(outcome, sentNanos));
        }

        private void onResponse(LockOutcome outcome, long sentNanos) {
            if (!(outcome instanceof LockOutcome.Held held)) {
                store.time.schedule(random.nextLong(5 * SECOND), this::acquire);
                return;
            }
            token = held.token();
            long fromNanos =
                    store.fault == LockFault.TTL_STARTS_AT_RESPONSE
                            ? store.localNanos(clockRate)
                            : sentNanos;
            expiresAtNanos = Math.max(expiresAtNanos, fromNanos + held.ttl().toNanos());
            if (believesItHoldsLock()) {
                assertThat(
                                contenders.stream()
                                        .filter(Contender::believesItHoldsLock)
                                        .map(contender -> contender.name))
                        .containsExactly(name);
            }
            long pause = random.nextLong(held.ttl().toNanos() * 2 / 3);
            switch (random.nextInt(8)) {
                case 0 -> store.time.schedule(pause + 9 * SECOND, this::renew);
                case 1 -> store.time.schedule(pause + 20 * SECOND, this::acquire);
                case 2, 3 -> store.time.schedule(pause, this::release);
                default -> store.time.schedule(believesItHoldsLock() ? pause : 0, this::renew);
            }
        }

        private void release() {
            expiresAtNanos = Long.MIN_VALUE;
            long releasedToken =
                    store.fault == LockFault.RELEASE_IGNORES_TOKEN
                            ? store.stateHistory.getLast().token()
                            : token;
            send(
                    new LockRequest.Release(NAME, releasedToken),
                    _ -> store.time.schedule(random.nextLong(5 * SECOND), this::acquire));
        }
    }
}
