package coterie.replication.strong.lock;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.strong.lock.LockWorld.Fate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Some contenders who take, renew, release and forget one lock through several nodes. Every clock
 * is up to 1 % wrong, messages take up to seconds, and some writes end nobody knows how.
 */
final class Contention {

    private static final LockName NAME = new LockName("contended");
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long END = 300 * SECOND;
    private static final List<Fate> FATES = List.of(Fate.values());
    private static final double[] RATES = {.99, 1, 1.01};

    private final SplittableRandom random;
    private final LockWorld world;
    private final List<Locks> nodes = new ArrayList<>();
    private final List<Contender> contenders = new ArrayList<>();

    Contention(long seed, @Nullable LockFault fault) {
        this.random = new SplittableRandom(seed);
        this.world = new LockWorld(random.split(), this::delay, this::fate);
        world.fault = fault;
        double haste = fault == LockFault.FACTOR_1_01 ? 1.03 / 1.01 : 1;
        for (int i = 0; i < 3; i++) {
            nodes.add(new Locks(world.port(haste * rate())));
            contenders.add(new Contender("c" + i, rate()));
        }
    }

    private double rate() {
        return RATES[random.nextInt(RATES.length)];
    }

    private long delay() {
        return random.nextInt(20) == 0 ? random.nextLong(6 * SECOND) : random.nextLong(SECOND / 50);
    }

    private Fate fate() {
        return random.nextInt(10) == 0 ? FATES.get(random.nextInt(FATES.size())) : Fate.ANSWERED;
    }

    void run() {
        contenders.forEach(
                contender -> world.time.later(random.nextLong(3 * SECOND), contender::take));
        world.time.advance(END);
        for (int i = 1; i < world.states.size(); i++) {
            LockState before = world.states.get(i - 1);
            LockState after = world.states.get(i);
            assertThat(after.token())
                    .as("%s, then %s", before, after)
                    .isEqualTo(before.token() + (isSameHolder(before, after) ? 0 : 1));
        }
    }

    /**
     * Whoever takes a lock writes an attempt of its own, and so does a renewal, but in its name.
     */
    private static boolean isSameHolder(LockState before, LockState after) {
        return before.isHeld()
                && before.owner().equals(after.owner())
                && before.token() == after.token();
    }

    int taken() {
        return (int) world.states.stream().mapToLong(LockState::token).distinct().count();
    }

    /** How often the lock went from one holder to the next without a release. */
    int takenOver() {
        int count = 0;
        for (int i = 1; i < world.states.size(); i++) {
            LockState before = world.states.get(i - 1);
            count += before.isHeld() && before.token() < world.states.get(i).token() ? 1 : 0;
        }
        return count;
    }

    private final class Contender {

        private final String name;
        private final double rate;
        private long token;

        /** By its own clock, when it no longer believes to hold the lock. */
        private long untilNanos = Long.MIN_VALUE;

        Contender(String name, double rate) {
            this.name = name;
            this.rate = rate;
        }

        private boolean believes() {
            return world.clock(rate) < untilNanos;
        }

        private void ask(LockRequest request, Consumer<LockOutcome> answered) {
            Locks node = nodes.get(random.nextInt(nodes.size()));
            world.time.later(
                    delay(),
                    () ->
                            node.request(
                                    request,
                                    5 * SECOND,
                                    () -> true,
                                    outcome ->
                                            world.time.later(
                                                    delay(), () -> answered.accept(outcome))));
        }

        void take() {
            Duration ttl = Duration.ofSeconds(random.nextInt(2, 12));
            Duration wait = Duration.ofSeconds(random.nextInt(3) * 10L);
            long sent = world.clock(rate);
            ask(new LockRequest.Take(NAME, name, ttl, wait), outcome -> heard(outcome, sent));
        }

        private void renew() {
            long sent = world.clock(rate);
            ask(new LockRequest.Renew(NAME, token), outcome -> heard(outcome, sent));
        }

        private void heard(LockOutcome outcome, long sentNanos) {
            if (!(outcome instanceof LockOutcome.Held held)) {
                world.time.later(random.nextLong(5 * SECOND), this::take);
                return;
            }
            token = held.token();
            long fromNanos =
                    world.fault == LockFault.COUNT_FROM_ANSWER ? world.clock(rate) : sentNanos;
            untilNanos = Math.max(untilNanos, fromNanos + held.ttl().toNanos());
            if (believes()) {
                assertThat(contenders.stream().filter(Contender::believes).map(c -> c.name))
                        .containsExactly(name);
            }
            long pause = random.nextLong(held.ttl().toNanos() * 2 / 3);
            switch (random.nextInt(8)) {
                case 0 -> world.time.later(pause + 9 * SECOND, this::renew);
                case 1 -> world.time.later(pause + 20 * SECOND, this::take);
                case 2, 3 -> world.time.later(pause, this::release);
                default -> world.time.later(believes() ? pause : 0, this::renew);
            }
        }

        private void release() {
            untilNanos = Long.MIN_VALUE;
            long named =
                    world.fault == LockFault.RELEASE_ANY ? world.states.getLast().token() : token;
            ask(
                    new LockRequest.Release(NAME, named),
                    _ -> world.time.later(random.nextLong(5 * SECOND), this::take));
        }
    }
}
