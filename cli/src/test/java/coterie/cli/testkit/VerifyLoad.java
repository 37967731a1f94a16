package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.verify.Canary;
import coterie.verify.VerificationResults;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** The load of {@code verify} in the background, while a test does things to its cluster. */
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

    /** Waits until some more answers are checked. */
    public void awaitProgress() {
        long before = canary.results().checkCount();
        PartitionableCluster.await(
                "the load goes on", () -> canary.results().checkCount() > before + 100);
    }

    /** Ends the load, and returns the report, which must be good. */
    public String stopAndAssertPassed() {
        close();
        VerificationResults results = canary.runFinalChecks(Duration.ofMinutes(2));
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
