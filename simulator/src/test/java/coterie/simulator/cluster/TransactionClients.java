package coterie.simulator.cluster;

import coterie.cluster.api.Failure;
import coterie.features.strong.transaction.TransactionHistory;
import coterie.node.testkit.TransactionWorkload;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Clients that run a {@link TransactionWorkload} against complete nodes, and retry each transaction
 * until its outcome is known.
 */
final class TransactionClients {

    private static final int CLIENTS = 3;
    private static final long MAX_TIMEOUT_NANOS = 4_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final TransactionHistory history;

    TransactionClients(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.history = new TransactionHistory(TransactionWorkload.of(random.nextLong()));
    }

    void start() {
        for (int i = 0; i < CLIENTS; i++) {
            scheduleNextRequest(null);
        }
    }

    private void scheduleNextRequest(TransactionHistory.@Nullable TrackedRequest previous) {
        cluster.scheduler()
                .after(
                        random.nextLong(1, 2 * cluster.scenario().thinkTimeNanos()),
                        "a transaction client",
                        () -> sendNextRequest(previous));
    }

    private void sendNextRequest(TransactionHistory.@Nullable TrackedRequest previous) {
        if (cluster.isHealing()) {
            return;
        }
        if (cluster.servingProcesses().isEmpty()) {
            scheduleNextRequest(previous);
            return;
        }
        TransactionHistory.TrackedRequest operation =
                previous != null && previous.needsRetry()
                        ? previous
                        : history.nextRandomRequest(random);
        send(
                operation,
                random.nextLong(20 * Scenario.MILLIS, MAX_TIMEOUT_NANOS),
                _ -> scheduleNextRequest(operation));
    }

    /** Reads a snapshot of the keys, and reports whether the read succeeded. */
    void read(Consumer<Boolean> onResult) {
        send(history.snapshot(), MAX_TIMEOUT_NANOS, onResult);
    }

    private void send(
            TransactionHistory.TrackedRequest operation,
            long timeoutNanos,
            Consumer<Boolean> onResult) {
        SimulatedProcess process =
                cluster.servingProcesses().get(random.nextInt(cluster.servingProcesses().size()));
        ClientRequest request =
                new ClientRequest(cluster, process, operation.toString(), timeoutNanos);
        operation.send(
                process.node().strongKeys(),
                timeoutNanos,
                request.withResponseChecks(
                        outcome -> onResult.accept(!(outcome instanceof Failure))));
        request.onDeathWithoutResponse(() -> onResult.accept(false));
    }

    TransactionHistory history() {
        return history;
    }
}
