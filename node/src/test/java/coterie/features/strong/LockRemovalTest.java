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
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Tests that the daily sweeps remove the records of locks that are no longer used. */
class LockRemovalTest {
    private static final Duration TTL = LockRequest.Acquire.MAX_TTL;
    private static final List<String> NODES = List.of("n1", "n2", "n3");

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(3);
    private final RandomGenerator random = new SplittableRandom(1);

    private LockOutcome execute(LockRequest request) {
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
                    public void execute(StrongRequest step, Consumer<StrongOutcome> listener) {
                        cluster.node("n1").strongKeys().execute(step, listener);
                    }
                };
        List<LockOutcome> outcomes = new ArrayList<>();
        new Locks(port)
                .request(request, StrongScriptedCluster.TIMEOUT_NANOS, () -> true, outcomes::add);
        return StrongScriptedCluster.awaitOutcome(cluster, outcomes);
    }

    private long acquire(String name) {
        LockRequest request = new LockRequest.Acquire(new LockName(name), "a", TTL, Duration.ZERO);
        return ((LockOutcome.Held) execute(request)).token();
    }

    private void acquireAndRelease(String name) {
        assertThat(execute(new LockRequest.Release(new LockName(name), acquire(name))))
                .isEqualTo(LockOutcome.Released.RELEASED);
    }

    private void advanceHours(int hours) {
        for (int hour = 0; hour < hours; hour++) {
            cluster.pauseAll(3_570_000);
            cluster.advanceMillis(3_600_000);
        }
    }

    /** The keys of all rows on all nodes, including tombstones. */
    private List<String> storedKeys() {
        StrongScriptedCluster.sweep(cluster, NODES);
        return NODES.stream()
                .flatMap(node -> StrongScriptedCluster.registerRows(cluster, node).stream())
                .map(row -> new String(row.key().bytes(), StandardCharsets.US_ASCII))
                .distinct()
                .toList();
    }

    @Test
    void unusedLocksLeaveOneSharedRecord() {
        acquireAndRelease("released");
        acquireAndRelease("released");
        long abandoned = acquire("abandoned");
        advanceHours(49);

        assertThat(storedKeys()).containsExactly("/removed");
        assertThat(execute(new LockRequest.Renew(new LockName("abandoned"), abandoned)))
                .isEqualTo(LockOutcome.Lost.LOST);
        cluster.jumpWallClocks(-Duration.ofDays(365).toMillis());
        assertThat(acquire("released")).isEqualTo(3);
        assertThat(acquire("abandoned")).isGreaterThan(abandoned);
    }

    @Test
    void aRenewedLockStaysWhateverTheWallClocksShow() {
        LockRequest renewal = new LockRequest.Renew(new LockName("leader"), acquire("leader"));
        for (int hour = 0; hour < 50; hour++) {
            cluster.jumpWallClocks(Duration.ofDays(3).toMillis());
            advanceHours(1);
            assertThat(execute(renewal)).isEqualTo(new LockOutcome.Held(1, TTL));
        }
    }

    @Test
    void aRecordStaysUntilItsTokenIsSavedAndGoesWhenAMemberReturns() {
        acquireAndRelease("job");
        advanceHours(47);
        cluster.isolate("n2");
        cluster.isolate("n3");
        advanceHours(2);
        cluster.reconnect("n2");
        cluster.reconnect("n3");
        assertThat(storedKeys()).contains("job");

        advanceHours(24);

        assertThat(storedKeys()).containsExactly("/removed");
        assertThat(acquire("job")).isEqualTo(2);
    }
}
