package coterie.replication.strong.transaction;

import coterie.replication.api.Failure;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongStatus;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.strong.register.IdealRegisters;
import coterie.replication.strong.register.RegisterResult;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.replication.testkit.FakeEnvironment;
import coterie.replication.testkit.TransactionWorkload;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Content;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The real coordinators over ideal registers, far quicker than whole nodes. Steps are lost and come
 * late, coordinators sleep and die, clients try again elsewhere, and registers are forgotten as
 * early as they may be.
 */
final class TransactionWorld {

    private static final long MILLI = VirtualTime.MILLI;
    private static final int CLIENTS = 4;
    private static final int REQUESTS = 40;

    private final VirtualTime time = new VirtualTime();
    private final IdealRegisters registers = new IdealRegisters();
    private final SplittableRandom random;
    private final TransactionFault fault;
    private final TransactionHistory history;
    private final double lateShare;
    private final long stepNanos;

    /**
     * How many sendings of each id still have time; in a cluster the 10 minutes outlast them all.
     */
    private final Map<Key, Integer> wanted = new HashMap<>();

    private long versions;
    private int requests;
    private int working = CLIENTS;

    TransactionWorld(long seed, TransactionFault fault) {
        this.random = new SplittableRandom(seed);
        this.fault = fault;
        this.history = new TransactionHistory(TransactionWorkload.of(seed));
        this.lateShare = random.nextDouble(0.15);
        this.stepNanos = random.nextLong(1, 60) * MILLI;
    }

    /** Runs the clients, then sweeps, and says what is wrong. */
    List<String> run() {
        for (int i = 0; i < CLIENTS; i++) {
            next();
        }
        for (int turn = 0; working > 0 && turn < 3_600; turn++) {
            time.pass(1_000);
        }
        time.pass(60_000);
        for (int turn = 0; turn < 20 && !unfinished().isEmpty(); turn++) {
            TransactionCleanup cleanup = new Sending(null).transactions.cleanup();
            unfinished().forEach(key -> cleanup.sweep(key, registers.state(key), () -> {}));
            time.pass(60_000);
        }
        history.snapshot().send(new Sending(null), 60_000 * MILLI, _ -> {});
        time.pass(60_000);
        return history.violations();
    }

    /** Whether every client has its answers, and no intent or unclean record is left. */
    boolean isAtRest() {
        return working == 0 && unfinished().isEmpty();
    }

    private List<Key> unfinished() {
        return registers.states().keySet().stream()
                .filter(key -> TransactionCleanup.isUnfinished(key, registers.state(key)))
                .toList();
    }

    TransactionHistory history() {
        return history;
    }

    private void next() {
        if (requests++ < REQUESTS) {
            send(history.draw(random));
        } else {
            working--;
        }
    }

    /** A client goes on when it has an answer, or has lost timeout. */
    private void send(TransactionHistory.Asked asked) {
        boolean[] hasGoneOn = {false};
        Runnable proceed =
                () -> {
                    if (!hasGoneOn[0]) {
                        hasGoneOn[0] = true;
                        if (asked.isToRepeat()) {
                            send(asked);
                        } else {
                            next();
                        }
                    }
                };
        long timeoutNanos = random.nextLong(500, 12_000) * MILLI;
        time.later(
                random.nextInt(4) == 0 ? random.nextLong(10 * stepNanos) : timeoutNanos, proceed);
        asked.send(new Sending(asked.kind()), timeoutNanos, _ -> proceed.run());
    }

    private long delay() {
        return random.nextDouble() < lateShare ? lateDelay() : random.nextLong(stepNanos);
    }

    private long lateDelay() {
        return random.nextLong(random.nextBoolean() ? 30 * stepNanos : 3_000 * MILLI);
    }

    private Version nextVersion() {
        return new Version(1, ++versions);
    }

    private void forgetIfDue(Key key) {
        RegisterState state = registers.state(key);
        Content content = state.content();
        TransactionRecord record =
                content != null && key.bucket().equals(TransactionRecord.BUCKET)
                        ? TransactionRecord.decode(content)
                        : null;
        boolean isDue =
                state.mayBeForgotten()
                        || (record != null
                                && (record.status() == TransactionRecord.Undecided.ABORTED
                                        || (record.isCommitted()
                                                && fault == TransactionFault.FORGETS_EARLY)));
        boolean isWanted =
                record != null
                        && record.status() instanceof TransactionRecord.Decided
                        && wanted.getOrDefault(key, 0) > 0;
        if (isDue && !isWanted && registers.states().containsKey(key)) {
            registers.forget(key);
        }
    }

    /** One sending of a request, at a coordinator of its own. */
    final class Sending extends FakeEnvironment implements StrongKeys {
        private final FaultyLine line;
        private final Transactions transactions;
        private final boolean isMortal;
        private long asleepUntil;
        private long sleptNanos;

        Sending(TransactionHistory.@Nullable Kind kind) {
            super(
                    time,
                    random,
                    (_, _) -> {
                        throw new UnsupportedOperationException("transactions only ask registers");
                    });
            this.line = new FaultyLine(fault, kind, this, registers);
            this.isMortal = kind != null;
            this.transactions =
                    new Transactions(
                            new TransactionEnvironment(this, _ -> {}, this::ask),
                            TransactionWorld.this::nextVersion);
        }

        private void ask(StrongRequest request, Consumer<StrongOutcome> listener) {
            boolean[] isAnswered = {false};
            Consumer<StrongOutcome> once =
                    outcome -> {
                        if (!isAnswered[0]) {
                            isAnswered[0] = true;
                            listener.accept(outcome);
                        }
                    };
            boolean isLost = random.nextInt(40) == 0;
            after(
                    isLost ? delay() : request.timeoutNanos(),
                    () -> once.accept(notMet(Failure.Outcome.UNKNOWN)));
            if (!isLost || random.nextBoolean()) {
                line.carry(
                        request,
                        nextVersion(),
                        outcome -> after(delay(), () -> once.accept(outcome)));
            }
            if (isMortal && random.nextInt(150) == 0) {
                crash();
            }
            if (isMortal && random.nextInt(100) == 0 && asleepUntil <= time.nanos()) {
                long nanos = random.nextLong(20_000 * MILLI);
                asleepUntil = time.nanos() + nanos;
                sleptNanos += nanos;
            }
        }

        private static Failure notMet(Failure.Outcome outcome) {
            return new Failure.QuorumNotMet(2, 1, List.of(), outcome);
        }

        /** Lets something happen at the registers, whatever becomes of this coordinator. */
        void arrive(boolean isLate, Runnable step) {
            time.later(isLate ? lateDelay() : delay(), step);
        }

        StrongOutcome apply(StrongRequest request, Version version) {
            RegisterResult outcome = registers.apply(request.key(), request.wish(() -> version));
            if (!request.isRead()) {
                time.later(delay(), () -> forgetIfDue(request.key()));
            }
            return request.answer(outcome, new Epoch(1), Sending::notMet);
        }

        @Override
        public void strong(StrongRequest request, Consumer<StrongOutcome> listener) {
            ask(
                    request,
                    outcome -> {
                        switch (outcome) {
                            case StrongOutcome.Unresolved held ->
                                    transactions.resume(request, held, listener);
                            default -> listener.accept(outcome);
                        }
                    });
        }

        @Override
        public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
            Key key = Transactions.recordOf(request.id());
            Runnable over =
                    () -> {
                        wanted.merge(key, -1, Integer::sum);
                        forgetIfDue(key);
                    };
            wanted.merge(key, 1, Integer::sum);
            Timer timeUp = new FakeEnvironment(time).after(request.timeoutNanos() + 1, over);
            long deadline = time.nanos() + request.timeoutNanos();
            transactions.transact(
                    request,
                    outcome -> {
                        listener.accept(outcome);
                        if (time.nanos() <= deadline && !(outcome instanceof Failure)) {
                            timeUp.cancel();
                            over.run();
                        }
                    });
        }

        @Override
        public void snapshot(
                List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
            transactions.snapshot(keys, timeoutNanos, listener);
        }

        @Override
        public void listStrong(ListRequest request, Consumer<ListOutcome> listener) {
            throw new UnsupportedOperationException("no workload lists keys");
        }

        @Override
        public void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener) {
            throw new UnsupportedOperationException("no workload reads ranges");
        }

        @Override
        public StrongStatus strongStatus() {
            return StrongStatus.NONE;
        }

        @Override
        public long nanos() {
            return time.nanos() - (fault == TransactionFault.BEGINS_LATE ? sleptNanos : 0);
        }

        @Override
        public long wallMillis() {
            throw new UnsupportedOperationException("transactions need no wall clock");
        }

        /** As on a machine, a timer stands still during a sleep. */
        @Override
        protected void schedule(long delayNanos, OneShot timer) {
            fire(Math.max(0, asleepUntil - time.nanos()) + delayNanos, timer);
        }

        private void fire(long delayNanos, Runnable task) {
            long sleptBefore = sleptNanos;
            time.later(
                    delayNanos,
                    () -> {
                        if (sleptNanos == sleptBefore) {
                            run(task);
                        } else {
                            fire(sleptNanos - sleptBefore, task);
                        }
                    });
        }
    }
}
