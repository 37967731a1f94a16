package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.await.Await;
import coterie.verify.Canary;
import coterie.verify.VerificationResults;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs the workload of {@code coterie verify} in the background while a test disrupts the cluster.
 */
public final class VerifyLoad implements AutoCloseable {

    private final Canary canary;
    private final AtomicBoolean isRunning = new AtomicBoolean(true);
    private final CompletableFuture<Void> task;

    public VerifyLoad(Canary canary) {
        this.canary = canary;
        this.task =
                CompletableFuture.runAsync(
                        () -> canary.runLoad(200, isRunning::get), Thread.ofVirtual()::start);
    }

    /** Waits until over 100 more responses have been checked. */
    public void awaitProgress() {
        long before = canary.results().checkCount();
        PartitionableCluster.await(
                "the load makes progress", () -> canary.results().checkCount() > before + 100);
    }

    /** Returns the verification report. */
    public String stopAndAssertPassed() {
        close();
        VerificationResults results = canary.runFinalChecks(Await.LIMIT);
        String report = String.join("\n", results.reportLines());
        assertThat(results.hasPassed()).as(report).isTrue();
        return report;
    }

    @Override
    public void close() {
        isRunning.set(false);
        task.join();
    }
}
