package coterie.features.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.features.strong.lock.LockName;
import coterie.features.strong.lock.LockOutcome;
import coterie.features.strong.lock.LockPort;
import coterie.features.strong.lock.LockRequest;
import coterie.features.strong.lock.Locks;
import coterie.node.testkit.ScriptedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a node which has never seen a lock still detects its expiry, from the age that the
 * replicas report.
 */
class LockExpiryTest {

    private static final LockName NAME = new LockName("jobs/nightly:1");
    private static final Duration TTL = Duration.ofSeconds(2);

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(4);
    private final RandomGenerator random = new SplittableRandom(1);

    /**
     * Uses a new {@link Locks} with a frozen clock for each request, so that only the replicas can
     * measure time.
     */
    private LockOutcome execute(String node, LockRequest request) {
        LockPort port =
                new LockPort() {
                    @Override
                    public long nanos() {
                        return 0;
                    }

                    @Override
                    public RandomGenerator random() {
                        return random;
                    }

                    @Override
                    public void schedule(long delayNanos, Runnable task) {
                        throw new AssertionError("unexpected timer: no request should wait");
                    }

                    @Override
                    public void execute(
                            StrongRequest strongRequest, Consumer<StrongOutcome> listener) {
                        cluster.node(node).strongKeys().execute(strongRequest, listener);
                    }
                };
        List<LockOutcome> outcomes = new ArrayList<>();
        new Locks(port)
                .request(request, StrongScriptedCluster.TIMEOUT_NANOS, () -> true, outcomes::add);
        return StrongScriptedCluster.awaitOutcome(cluster, outcomes);
    }

    private LockOutcome acquire(String node, String owner) {
        return execute(node, new LockRequest.Acquire(NAME, owner, TTL, Duration.ZERO));
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3", "n4"})
    void theFirstRequestAfterTheExpiryGetsTheLock(String node) {
        assertThat(acquire("n1", "ann")).isEqualTo(new LockOutcome.Held(1, TTL));

        cluster.advanceMillis(2_100);

        assertThat(acquire(node, "bob")).isEqualTo(new LockOutcome.Held(2, TTL));
    }

    @Test
    void renewalRestartsTheTtlOnEveryReplica() {
        acquire("n1", "ann");
        cluster.advanceMillis(1_500);
        execute("n2", new LockRequest.Renew(NAME, 1));

        cluster.advanceMillis(1_900);
        assertThat(acquire("n3", "bob")).isEqualTo(new LockOutcome.Locked("ann"));
        assertThat(execute("n4", new LockRequest.Inspect(NAME)))
                .isEqualTo(new LockOutcome.Holder("ann", 1, TTL));

        cluster.advanceMillis(200);
        assertThat(execute("n4", new LockRequest.Inspect(NAME))).isEqualTo(LockOutcome.Free.FREE);
    }
}
