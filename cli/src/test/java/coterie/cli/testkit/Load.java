package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.verify.Canary;
import coterie.verify.VerificationResults;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** The load of {@code verify} in the background, while a test does things to its cluster. */
public final class Load implements AutoCloseable {

    private final Canary canary;
    private final AtomicBoolean goesOn = new AtomicBoolean(true);
    private final CompletableFuture<Void> running;

    public Load(Canary canary) {
        this.canary = canary;
        this.running =
                CompletableFuture.runAsync(
                        () -> canary.load(200, goesOn::get), Thread.ofVirtual()::start);
    }

    /** Waits until some more answers are checked. */
    public void proceed() {
        long before = canary.findings().checks();
        PartitionableCluster.await(
                "the load goes on", () -> canary.findings().checks() > before + 100);
    }

    /** Ends the load, and returns the report, which must be good. */
    public String assertGood() {
        close();
        VerificationResults findings = canary.conclude(Duration.ofMinutes(2));
        String report = String.join("\n", findings.lines());
        assertThat(findings.areGood()).as(report).isTrue();
        return report;
    }

    @Override
    public void close() {
        goesOn.set(false);
        running.join();
    }
}
