package coterie.features.strong.transaction;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.cluster.status.StrongStatus;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.features.strong.register.InMemoryRegisters;
import coterie.node.testkit.TransactionWorkload;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.memory.Quota;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Content;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the real transaction coordinators on {@link InMemoryRegisters}, which is much faster than
 * running nodes. Requests are lost or delayed, coordinators are suspended or crash, clients retry
 * on other coordinators, and registers are purged as early as allowed.
 */
final class TransactionSimulation {

    private static final long MILLI = VirtualTime.MILLI;
    private static final int CLIENTS = 4;
    private static final int REQUESTS = 40;

    private final VirtualTime time = new VirtualTime();
    private final InMemoryRegisters registers = new InMemoryRegisters();
    private final SplittableRandom random;
    private final TransactionFault fault;
    private final TransactionHistory history;
    private final double longDelayRate;
    private final long maxNormalDelayNanos;

    /**
     * The number of calls per transaction that have not finished or timed out. A real cluster keeps
     * a record for 10 minutes, which outlasts them all.
     */
    private final Map<Key, Integer> activeCallsByRecord = new HashMap<>();

    private long versionCount;
    private int requestCount;
    private int activeClients = CLIENTS;

    TransactionSimulation(long seed, TransactionFault fault) {
        this.random = new SplittableRandom(seed);
        this.fault = fault;
        this.history = new TransactionHistory(TransactionWorkload.of(seed));
        this.longDelayRate = random.nextDouble(0.15);
        this.maxNormalDelayNanos = random.nextLong(1, 60) * MILLI;
    }

    /** Runs the clients and then the cleanup, and returns the violations found. */
    List<String> run() {
        for (int i = 0; i < CLIENTS; i++) {
            sendNextRequest();
        }
        for (int iteration = 0; activeClients > 0 && iteration < 3_600; iteration++) {
            time.advanceMillis(1_000);
        }
        time.advanceMillis(60_000);
        for (int iteration = 0; iteration < 20 && !unfinishedKeys().isEmpty(); iteration++) {
            TransactionCleanup cleanup = new SimulatedCoordinator(null).transactions.cleanup();
            unfinishedKeys()
                    .forEach(key -> cleanup.cleanUpRegister(key, registers.state(key), () -> {}));
            time.advanceMillis(60_000);
        }
        history.snapshot().send(new SimulatedCoordinator(null), 60_000 * MILLI, _ -> {});
        time.advanceMillis(60_000);
        return history.violations();
    }

    /** Whether all clients have finished, and all intents and records are cleaned up. */
    boolean isQuiescent() {
        return activeClients == 0 && unfinishedKeys().isEmpty();
    }

    private List<Key> unfinishedKeys() {
        return registers.states().keySet().stream()
                .filter(key -> TransactionCleanup.isUnfinished(key, registers.state(key)))
                .toList();
    }

    TransactionHistory history() {
        return history;
    }

    private void sendNextRequest() {
        if (requestCount++ < REQUESTS) {
            send(history.nextRandomRequest(random));
        } else {
            activeClients--;
        }
    }

    /** A client continues when it gets a response, or when it stops waiting for one. */
    private void send(TransactionHistory.TrackedRequest request) {
        boolean[] hasProceeded = {false};
        Runnable proceed =
                () -> {
                    if (!hasProceeded[0]) {
                        hasProceeded[0] = true;
                        if (request.needsRetry()) {
                            send(request);
                        } else {
                            sendNextRequest();
                        }
                    }
                };
        long timeoutNanos = random.nextLong(500, 12_000) * MILLI;
        time.schedule(
                random.nextInt(4) == 0 ? random.nextLong(10 * maxNormalDelayNanos) : timeoutNanos,
                proceed);
        request.send(new SimulatedCoordinator(request.kind()), timeoutNanos, _ -> proceed.run());
    }

    private long delay() {
        return random.nextDouble() < longDelayRate
                ? longDelay()
                : random.nextLong(maxNormalDelayNanos);
    }

    private long longDelay() {
        return random.nextLong(random.nextBoolean() ? 30 * maxNormalDelayNanos : 3_000 * MILLI);
    }

    private Version nextVersion() {
        return new Version(1, ++versionCount);
    }

    private void purgeIfAllowed(Key key) {
        RegisterState state = registers.state(key);
        Content content = state.content();
        TransactionRecord record =
                content != null && key.bucket().equals(TransactionRecord.BUCKET)
                        ? TransactionRecord.decode(content)
                        : null;
        boolean isPurgeable =
                state.isPurgeable()
                        || (record != null
                                && (record.status() == TransactionRecord.Undecided.ABORTED
                                        || (record.isCommitted()
                                                && fault == TransactionFault.PURGES_RECORD_EARLY)));
        boolean isStillNeeded =
                record != null
                        && record.status() instanceof TransactionRecord.Decided
                        && activeCallsByRecord.getOrDefault(key, 0) > 0;
        if (isPurgeable && !isStillNeeded && registers.states().containsKey(key)) {
            registers.purge(key);
        }
    }

    /** A coordinator that executes a single client call. */
    final class SimulatedCoordinator extends FakeEnvironment implements StrongKeys {
        private final TransactionFaultInjector faultInjector;
        private final Transactions transactions;
        private final boolean canFail;
        private long suspendedUntilNanos;
        private long suspendedNanos;

        SimulatedCoordinator(TransactionHistory.@Nullable Kind kind) {
            super(
                    time,
                    random,
                    (_, _) -> {
                        throw new UnsupportedOperationException(
                                "transactions send no peer messages");
                    });
            this.faultInjector = new TransactionFaultInjector(fault, kind, this, registers);
            this.canFail = kind != null;
            this.transactions =
                    new Transactions(
                            new TransactionEnvironment(
                                    this,
                                    Runnable::run,
                                    _ -> {},
                                    new Quota("bytes", Long.MAX_VALUE),
                                    this::sendToRegister),
                            TransactionSimulation.this::nextVersion);
        }

        private void sendToRegister(StrongRequest request, Consumer<StrongOutcome> listener) {
            boolean[] hasResponded = {false};
            Consumer<StrongOutcome> respondOnce =
                    outcome -> {
                        if (!hasResponded[0]) {
                            hasResponded[0] = true;
                            listener.accept(outcome);
                        }
                    };
            boolean isLost = random.nextInt(40) == 0;
            schedule(
                    isLost ? delay() : request.timeoutNanos(),
                    () -> respondOnce.accept(quorumFailure(Failure.Outcome.UNKNOWN)));
            if (!isLost || random.nextBoolean()) {
                faultInjector.deliver(
                        request,
                        nextVersion(),
                        outcome -> schedule(delay(), () -> respondOnce.accept(outcome)));
            }
            if (canFail && random.nextInt(150) == 0) {
                crash();
            }
            if (canFail && random.nextInt(100) == 0 && suspendedUntilNanos <= time.nanos()) {
                long nanos = random.nextLong(20_000 * MILLI);
                suspendedUntilNanos = time.nanos() + nanos;
                suspendedNanos += nanos;
            }
        }

        private static Failure quorumFailure(Failure.Outcome outcome) {
            return new Failure.QuorumNotMet(2, 1, List.of(), outcome);
        }

        /** Runs the step after a network delay, even if this coordinator crashes meanwhile. */
        void runAfterNetworkDelay(boolean isLate, Runnable step) {
            time.schedule(isLate ? longDelay() : delay(), step);
        }

        StrongOutcome apply(StrongRequest request, Version version) {
            RegisterResult outcome =
                    registers.apply(request.key(), request.toOperation(() -> version));
            if (!request.isRead()) {
                time.schedule(delay(), () -> purgeIfAllowed(request.key()));
            }
            return request.toOutcome(outcome, new Epoch(1), SimulatedCoordinator::quorumFailure);
        }

        @Override
        public void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
            sendToRegister(
                    request,
                    outcome -> {
                        switch (outcome) {
                            case StrongOutcome.RawRegister unresolved ->
                                    transactions.resumeBlockedRequest(
                                            request, unresolved, listener);
                            default -> listener.accept(outcome);
                        }
                    });
        }

        @Override
        public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
            Key key = Transactions.recordKeyOf(request.id());
            Runnable onCallEnded =
                    () -> {
                        activeCallsByRecord.merge(key, -1, Integer::sum);
                        purgeIfAllowed(key);
                    };
            activeCallsByRecord.merge(key, 1, Integer::sum);
            Timer timeout =
                    new FakeEnvironment(time).schedule(request.timeoutNanos() + 1, onCallEnded);
            long deadline = time.nanos() + request.timeoutNanos();
            transactions.transact(
                    request,
                    outcome -> {
                        listener.accept(outcome);
                        if (time.nanos() <= deadline && !(outcome instanceof Failure)) {
                            timeout.cancel();
                            onCallEnded.run();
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
            return time.nanos()
                    - (fault == TransactionFault.CLOCK_IGNORES_SUSPEND ? suspendedNanos : 0);
        }

        @Override
        public long wallMillis() {
            throw new UnsupportedOperationException("transactions need no wall clock");
        }

        /** As on a real machine, timers do not advance during a suspension. */
        @Override
        protected void scheduleTimer(long delayNanos, OneShotTimer timer) {
            runAfterAwakeTime(Math.max(0, suspendedUntilNanos - time.nanos()) + delayNanos, timer);
        }

        private void runAfterAwakeTime(long delayNanos, Runnable task) {
            long suspendedBefore = suspendedNanos;
            time.schedule(
                    delayNanos,
                    () -> {
                        if (suspendedNanos == suspendedBefore) {
                            run(task);
                        } else {
                            runAfterAwakeTime(suspendedNanos - suspendedBefore, task);
                        }
                    });
        }
    }
}
