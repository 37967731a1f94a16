package coterie.server;

import coterie.features.strong.StrongShard;
import coterie.http.edge.ReadinessGate;
import coterie.node.Node;
import coterie.storage.StorageEngine;
import coterie.storage.lmdb.ShardRecovery;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link ShardRecovery} of each shard that stops, while the node serves. Thread-safe. */
final class ShardWatcher {

    private static final Logger LOG = LoggerFactory.getLogger(ShardWatcher.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** The pause after a failed attempt doubles up to this. The fault then counts as lasting. */
    private static final int MAX_PAUSE_CHECKS = 64;

    /** How long a starting node waits for a recovery before it serves without the shard. */
    private static final Duration READINESS_DELAY = Duration.ofSeconds(10);

    private final Node node;
    private final ShardStores stores;
    private final List<ShardRecovery> recoveries;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final ExecutorService executor =
            Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().daemon().name("shard-recovery").factory());

    /** For each shard, the checks that have found it stopped. */
    private final long[] stoppedChecks;

    private volatile boolean hasFailedAttempt;
    private volatile boolean hasStartedScrub;

    ShardWatcher(Node node, ShardStores stores, ReadinessGate gate) {
        this.node = node;
        this.stores = stores;
        this.recoveries = stores.recoveries();
        this.stoppedChecks = new long[recoveries.size()];
        var _ = gate.whenClosed(closed::countDown);
    }

    /** A node that is about to restart should not attract clients. */
    boolean delaysReadiness() {
        return !hasFailedAttempt
                && stores.uptime().compareTo(READINESS_DELAY) < 0
                && stores.engines().stream().anyMatch(StorageEngine::isStopped);
    }

    /**
     * Blocks until a restart would bring a shard back, and the node has run for the given time.
     * Returns false if the node stops first.
     */
    boolean awaitRecovery(Duration minUptime) throws InterruptedException, ExecutionException {
        return executor.submit(() -> watch(minUptime)).get();
    }

    private boolean watch(Duration minUptime) {
        if (recoveries.stream().anyMatch(ShardRecovery::needsScrub)) {
            node.repair().startScrub(() -> hasStartedScrub = true);
        }
        try {
            do {
                check();
                if (recoveries.stream().anyMatch(ShardRecovery::isRecovered)
                        && stores.uptime().compareTo(minUptime) >= 0) {
                    return closed.getCount() > 0;
                }
            } while (!closed.await(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    private void check() {
        stores.refreshSetAside();
        if (hasStartedScrub && !node.repair().scrubStatus().running()) {
            recoveries.stream()
                    .filter(ShardRecovery::needsScrub)
                    .forEach(ShardRecovery::onScrubbed);
        }
        for (int shard = 0; shard < recoveries.size() && !executor.isShutdown(); shard++) {
            if (recoveries.get(shard).isNeeded() && isAttemptDue(++stoppedChecks[shard])) {
                attempt(shard);
            }
        }
    }

    static boolean isAttemptDue(long checks) {
        return Long.bitCount(checks) == 1 || checks % MAX_PAUSE_CHECKS == 0;
    }

    private void attempt(int shard) {
        try {
            recoveries
                    .get(shard)
                    .attempt(
                            StrongShard::expiryOfRegister,
                            stoppedChecks[shard] >= MAX_PAUSE_CHECKS);
        } catch (IOException e) {
            hasFailedAttempt = true;
            if (!executor.isShutdown()) {
                LOG.error(
                        "shard {} cannot be recovered yet, and is retried: {}",
                        shard,
                        e.getMessage());
                LOG.debug("the recovery has failed", e);
            }
        }
    }

    /**
     * Interrupts a recovery. Returns whether it has ended, so that the directory can be unlocked.
     */
    boolean stop() {
        var _ = executor.shutdownNow();
        try {
            return executor.awaitTermination(
                    LifecycleSteps.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
