package coterie.simulator.cluster;

import coterie.replication.api.Failure;
import coterie.replication.strong.transaction.TransactionHistory;
import coterie.replication.testkit.TransactionWorkload;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Clients who run a {@link TransactionWorkload} on whole nodes, and send each transaction again
 * until it has an outcome.
 */
final class TransactionClients {

    private static final int CLIENTS = 3;
    private static final long LONGEST_NANOS = 4_000 * Scenario.MILLIS;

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
            think(null);
        }
    }

    private void think(TransactionHistory.@Nullable Asked last) {
        cluster.schedule()
                .after(
                        random.nextLong(1, 2 * cluster.scenario().thinkNanos()),
                        "a client of transactions",
                        () -> act(last));
    }

    private void act(TransactionHistory.@Nullable Asked last) {
        if (cluster.isHealing()) {
            return;
        }
        if (cluster.servers().isEmpty()) {
            think(last);
            return;
        }
        TransactionHistory.Asked asked =
                last != null && last.isToRepeat() ? last : history.draw(random);
        send(asked, random.nextLong(20 * Scenario.MILLIS, LONGEST_NANOS), _ -> think(asked));
    }

    /** Takes a snapshot, and tells whether that had an answer. */
    void read(Consumer<Boolean> done) {
        send(history.snapshot(), LONGEST_NANOS, done);
    }

    private void send(TransactionHistory.Asked asked, long timeoutNanos, Consumer<Boolean> done) {
        SimulatedProcess process = cluster.servers().get(random.nextInt(cluster.servers().size()));
        ClientRequest request = new ClientRequest(cluster, process, asked.toString(), timeoutNanos);
        asked.send(
                process.node().strongKeys(),
                timeoutNanos,
                request.answer(outcome -> done.accept(!(outcome instanceof Failure))));
        request.ifNeverAnswered(() -> done.accept(false));
    }

    TransactionHistory history() {
        return history;
    }
}
