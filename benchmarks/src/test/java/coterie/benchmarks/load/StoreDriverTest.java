package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import coterie.benchmarks.load.workload.ClientContexts;
import coterie.benchmarks.load.workload.ConsistencySettings;
import coterie.benchmarks.load.workload.KeyDistribution;
import coterie.benchmarks.load.workload.Mix;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.Variant;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An error, a missing value or a late response of another store never counts as a success. */
@Tag("ci")
class StoreDriverTest {
    private static final int VALUE_BYTES = 100;
    private static final Duration LONG = Duration.ofMinutes(3);

    private final Queue<Supplier<CompletionStage<Integer>>> outcomes = new ArrayDeque<>();

    private final StoreDriver driver =
            new StoreDriver() {
                @Override
                public CompletionStage<Integer> read(int node, byte[] key) {
                    return outcomes.remove().get();
                }

                @Override
                public CompletionStage<?> write(int node, byte[] key, byte[] value) {
                    assertThat(value).hasSize(VALUE_BYTES);
                    return outcomes.remove().get();
                }

                @Override
                public void close() {}
            };

    @Test
    void onlyAReadThatFindsAValueSucceeds() throws InterruptedException {
        outcomes.add(() -> CompletableFuture.supplyAsync(() -> VALUE_BYTES));
        outcomes.add(() -> CompletableFuture.completedFuture(StoreDriver.ABSENT));
        outcomes.add(() -> CompletableFuture.failedFuture(new IllegalStateException()));

        OperationStats stats = run(Mix.C, LONG);

        assertThat(stats.succeeded()).isOne();
        assertThat(stats.bytesRead()).isEqualTo(VALUE_BYTES);
        assertThat(stats.failures())
                .containsOnly(entry("404", 1L), entry("503 IllegalStateException", 1L));
    }

    @Test
    void onlyAnAcknowledgedWriteSucceeds() throws InterruptedException {
        outcomes.add(() -> CompletableFuture.supplyAsync(() -> 0));
        outcomes.add(() -> CompletableFuture.failedFuture(new IllegalStateException()));

        OperationStats stats = run(Mix.W, LONG);

        assertThat(stats.succeeded()).isOne();
        assertThat(stats.failed()).isOne();
    }

    @Test
    void aLateResponseIsNotTakenForThatOfTheNextRequest() throws InterruptedException {
        CompletableFuture<Integer> late = new CompletableFuture<>();
        outcomes.add(() -> late);
        outcomes.add(() -> {
            late.complete(VALUE_BYTES);
            return new CompletableFuture<>();
        });

        OperationStats stats = run(Mix.C, Duration.ofMillis(1));

        assertThat(stats.succeeded()).isZero();
        assertThat(stats.failures()).containsOnly(entry("no answer", 2L));
    }

    /** One client sends a request for each outcome. */
    private OperationStats run(Mix mix, Duration timeout) throws InterruptedException {
        LoadPlan plan =
                new LoadPlan(
                        "b",
                        1,
                        PayloadGenerator.Values.random,
                        VALUE_BYTES,
                        Duration.ZERO,
                        LONG,
                        1,
                        timeout,
                        1,
                        true,
                        1,
                        0);
        SystemUnderTest store =
                new SystemUnderTest(
                        List.of(new Endpoint("unused", 1)),
                        new Routing.PerClient(1),
                        new CpuTimeReader(List.of()),
                        driver);
        Variant variant =
                new Variant(
                        "driver",
                        mix,
                        KeyDistribution.Name.uniform,
                        1,
                        0,
                        ConsistencySettings.DEFAULTS);
        ClientContexts contexts = new ClientContexts(1, 1);
        // After a preload, a missing value is a failure.
        var _ = contexts.preloadWorkload(VALUE_BYTES, true, key -> key);
        return new LoadRun(plan, store, variant, contexts, new SplittableRandom(1))
                .measure(1, outcomes.size())
                .stats();
    }
}
