package coterie.replication.strong.lock;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Failure;
import coterie.replication.strong.lock.LockWorld.Fate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** What becomes of single requests to a lock. */
class LocksTest {

    private static final LockName NAME = new LockName("backup");
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final long TIMEOUT = TimeUnit.SECONDS.toNanos(5);

    /** A request and its answer take this long each. */
    private static final long DELAY = TimeUnit.MILLISECONDS.toNanos(1);

    private final Deque<Fate> fates = new ArrayDeque<>();
    private final LockWorld world =
            new LockWorld(
                    new SplittableRandom(7),
                    () -> DELAY,
                    () -> Objects.requireNonNullElse(fates.poll(), Fate.ANSWERED));
    private final Locks locks = new Locks(world.port(1));

    private List<LockOutcome> ask(LockRequest request) {
        List<LockOutcome> outcomes = new ArrayList<>();
        locks.request(request, TIMEOUT, () -> true, outcomes::add);
        return outcomes;
    }

    /** How a request ends that needs no longer than its time-out. */
    private LockOutcome outcome(LockRequest request) {
        List<LockOutcome> outcomes = ask(request);
        for (int turns = 0; outcomes.isEmpty() && turns < 10_000; turns++) {
            world.time.advance(DELAY);
        }
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private static LockRequest take(String owner, int waitSeconds) {
        return new LockRequest.Take(NAME, owner, TTL, Duration.ofSeconds(waitSeconds));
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

    private void seconds(double seconds) {
        world.time.advance((long) (seconds * 1e9));
    }

    @Test
    void eachHolderGetsTheNextToken() {
        assertThat(outcome(take("a", 0))).isEqualTo(held(1));
        assertThat(outcome(take("b", 0))).isEqualTo(new LockOutcome.Locked("a"));
        assertThat(outcome(release(1))).isEqualTo(LockOutcome.Released.RELEASED);
        assertThat(outcome(take("b", 0))).isEqualTo(held(2));
        assertThat(outcome(new LockRequest.Take(new LockName("other"), "c", TTL, Duration.ZERO)))
                .isEqualTo(held(1));
    }

    @Test
    void whoeverWaitsGetsTheLockSoonAfterItsRelease() {
        outcome(take("a", 0));
        List<LockOutcome> waiting = ask(take("b", 9));
        seconds(5);
        assertThat(waiting).isEmpty();
        outcome(release(1));
        seconds(1.1);
        assertThat(waiting).containsExactly(held(2));
    }

    @Test
    void aWaitEndsWithTheOwnerThatIsThereThen() {
        outcome(take("a", 0));
        List<LockOutcome> waiting = ask(take("b", 4));
        seconds(3.9);
        assertThat(waiting).isEmpty();
        seconds(.2);
        assertThat(waiting).containsExactly(new LockOutcome.Locked("a"));
    }

    @Test
    void aLockIsTakenOverOnceItWasSeenUnchangedForItsTimeAndThreePerCent() {
        outcome(take("a", 0));
        seconds(100);
        Locks others = new Locks(world.port(1));
        List<LockOutcome> waiting = new ArrayList<>();
        others.request(take("b", 50), TIMEOUT, () -> true, waiting::add);
        seconds(10.3);
        assertThat(waiting).isEmpty();
        seconds(.1);
        assertThat(waiting).containsExactly(held(2));
    }

    @Test
    void aRenewalBeginsTheWatchAnew() {
        outcome(take("a", 0));
        List<LockOutcome> waiting = ask(take("b", 50));
        seconds(9);
        assertThat(outcome(renew(1))).isEqualTo(held(1));
        seconds(10.2);
        assertThat(waiting).isEmpty();
        seconds(1.3);
        assertThat(waiting).containsExactly(held(2));
    }

    @Test
    void requestsThatDoNotWaitWatchTogether() {
        outcome(take("a", 0));
        assertThat(outcome(take("b", 0))).isEqualTo(new LockOutcome.Locked("a"));
        seconds(10.2);
        assertThat(outcome(take("b", 0))).isEqualTo(new LockOutcome.Locked("a"));
        seconds(.1);
        assertThat(outcome(take("b", 0))).isEqualTo(held(2));
    }

    @Test
    void aLockThatHasRunOutIsRenewedWhereNobodyHasTakenIt() {
        outcome(take("a", 0));
        seconds(60);
        assertThat(outcome(renew(1))).isEqualTo(held(1));
        assertThat(outcome(take("b", 0))).isEqualTo(new LockOutcome.Locked("a"));
    }

    @Test
    void onlyTheTokenThatHoldsTheLockRenewsAndReleasesIt() {
        assertThat(outcome(renew(1))).isEqualTo(new LockOutcome.UnknownToken(1, 0));
        outcome(take("a", 0));
        outcome(release(1));
        assertThat(outcome(renew(1))).isEqualTo(LockOutcome.Lost.LOST);
        assertThat(outcome(release(1))).isEqualTo(LockOutcome.Released.RELEASED);
        outcome(take("b", 0));
        assertThat(outcome(renew(1))).isEqualTo(new LockOutcome.Locked("b"));
        assertThat(outcome(release(1))).isEqualTo(new LockOutcome.Locked("b"));
        assertThat(outcome(release(3))).isEqualTo(new LockOutcome.UnknownToken(3, 2));
        assertThat(outcome(renew(2))).isEqualTo(held(2));
        outcome(release(2));
        assertThat(outcome(release(1))).isEqualTo(LockOutcome.Lost.LOST);
    }

    @Test
    void aWriteWhoseAnswerWasLostIsKnownAgain() {
        fates.addAll(List.of(Fate.ANSWERED, Fate.ANSWER_LOST));
        assertThat(outcome(take("a", 0))).isEqualTo(held(1));
        fates.addAll(List.of(Fate.ANSWERED, Fate.ANSWER_LOST));
        assertThat(outcome(renew(1))).isEqualTo(held(1));
        fates.addAll(List.of(Fate.ANSWERED, Fate.ANSWER_LOST));
        assertThat(outcome(release(1))).isEqualTo(LockOutcome.Released.RELEASED);
        assertThat(world.states).hasSize(3);
    }

    @Test
    void aWriteThatMayNotHaveHappenedIsTriedAgain() {
        fates.addAll(List.of(Fate.ANSWERED, Fate.REQUEST_LOST));
        assertThat(outcome(take("a", 0))).isEqualTo(held(1));
        assertThat(world.states).hasSize(1);
    }

    @Test
    void whereItsOutcomeStaysUnknownTheRequestSaysSo() {
        fates.add(Fate.ANSWERED);
        for (int i = 0; i < 99; i++) {
            fates.add(Fate.REQUEST_LOST);
        }
        assertThat(outcome(take("a", 0))).isEqualTo(new LockOutcome.Failed(LockWorld.UNKNOWN));
        assertThat(world.time.nanos()).isBetween(TIMEOUT / 2, TIMEOUT + 10 * DELAY);
    }

    @Test
    void soManyMayWaitAndNoMore() {
        outcome(take("a", 0));
        List<LockOutcome> waiting = new ArrayList<>();
        for (int i = 0; i < Locks.MAX_WAITING; i++) {
            locks.request(take("b" + i, 5), TIMEOUT, () -> true, waiting::add);
        }
        seconds(.1);
        assertThat(waiting).isEmpty();
        assertThat(outcome(take("c", 5)))
                .isEqualTo(new LockOutcome.Failed(Failure.Overloaded.OVERLOADED));
        assertThat(outcome(take("c", 0))).isEqualTo(new LockOutcome.Locked("a"));
        seconds(5);
        assertThat(waiting).hasSize(Locks.MAX_WAITING).containsOnly(new LockOutcome.Locked("a"));
        List<LockOutcome> next = ask(take("c", 5));
        seconds(1);
        assertThat(next).isEmpty();
    }

    @Test
    void thoseThatWaitAskLessAndLessOftenAndNotAllAtOnce() {
        outcome(take("a", 0));
        world.asked.clear();
        for (int i = 0; i < 100; i++) {
            ask(take("b" + i, 9));
        }
        seconds(8);
        List<Long> late =
                world.asked.stream().filter(at -> at > TimeUnit.SECONDS.toNanos(6)).toList();
        assertThat(late).hasSizeBetween(150, 500);
        assertThat(late.stream().distinct().count()).isGreaterThan(late.size() * 9L / 10);
    }

    @Test
    void aWaitForNobodyEndsWithoutTakingTheLock() {
        outcome(take("a", 0));
        List<LockOutcome> waiting = new ArrayList<>();
        boolean[] isWanted = {true};
        locks.request(take("b", 50), TIMEOUT, () -> isWanted[0], waiting::add);
        seconds(2);
        isWanted[0] = false;
        outcome(release(1));
        seconds(1.1);
        assertThat(waiting).containsExactly(LockOutcome.Abandoned.ABANDONED);
        assertThat(outcome(take("c", 0))).isEqualTo(held(2));
    }
}
