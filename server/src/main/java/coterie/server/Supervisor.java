package coterie.server;

import coterie.cluster.transport.SimulatedNetwork;
import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.ring.NodeId;
import coterie.server.directory.StartException;
import coterie.telemetry.Logging;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a node, and restarts it within the process once a stopped shard has been recovered, so that
 * no component has to cope with storage that changes beneath it. Thread-safe.
 */
public final class Supervisor {

    private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);
    private static final ThreadFactory THREADS =
            Thread.ofPlatform().daemon().name("supervisor").factory();

    // A fault that returns after each recovery must not keep interrupting the other shards.
    private static final Duration MIN_RESTART_INTERVAL = Duration.ofSeconds(5);
    private static final Duration MAX_RESTART_INTERVAL = Duration.ofHours(1);

    private final NodeIdentity identity;
    private final Settings settings;
    private final HostContext host;
    private SimulatedNetwork network;
    private volatile Server server;
    private boolean isRunning = true;
    private boolean isRestarting;
    private @Nullable StartException failure;

    private Supervisor(
            NodeIdentity identity, Settings settings, HostContext host, SimulatedNetwork network)
            throws StartException {
        this.identity = identity;
        this.settings = settings;
        this.host = host;
        this.network = network;
        this.server = Server.start(identity, settings, host, network);
    }

    /** Starts a node. If it cannot be restarted, {@link HostContext#onRemoval} is called. */
    public static Supervisor start(NodeIdentity identity, Settings settings, HostContext host)
            throws StartException {
        return start(identity, settings, host, SimulatedNetwork.NONE);
    }

    public static Supervisor start(
            NodeIdentity identity, Settings settings, HostContext host, SimulatedNetwork network)
            throws StartException {
        Logging.setNodeOfThread(identity.id().value());
        try {
            // The port is picked here, so that a restart keeps it.
            Supervisor supervisor =
                    new Supervisor(EphemeralPort.assign(identity), settings, host, network);
            THREADS.newThread(supervisor::supervise).start();
            return supervisor;
        } finally {
            Logging.setNodeOfThread(null);
        }
    }

    private void supervise() {
        try {
            Duration interval = Duration.ZERO;
            long startedNanos = System.nanoTime();
            while (server.shardWatcher().awaitRecovery(interval) && restart()) {
                THREADS.newThread(this::becomeReady).start();
                interval =
                        nextRestartInterval(
                                interval, Duration.ofNanos(System.nanoTime() - startedNanos));
                startedNanos = System.nanoTime();
            }
        } catch (InterruptedException | ExecutionException | RuntimeException e) {
            reportUnlessStopped(e);
        }
    }

    /** Grows with each restart, unless the node has run for long without needing one. */
    static Duration nextRestartInterval(Duration interval, Duration uptime) {
        return uptime.minus(interval).compareTo(MAX_RESTART_INTERVAL) > 0
                ? MIN_RESTART_INTERVAL
                : Duration.ofSeconds(
                        Math.clamp(
                                4 * interval.toSeconds(),
                                MIN_RESTART_INTERVAL.toSeconds(),
                                MAX_RESTART_INTERVAL.toSeconds()));
    }

    private void becomeReady() {
        try {
            server.awaitReady();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns whether a new server is running. */
    private synchronized boolean restart() throws InterruptedException {
        if (!isRunning) {
            return false;
        }
        LOG.warn("{} restarts to use its recovered shards", identity.id());
        isRunning = false;
        try {
            if (!server.stop()) {
                throw new StartException("its storage did not close in time");
            }
            isRestarting = true;
            while (isRestarting && !tryStart()) {
                wait(MIN_RESTART_INTERVAL.toMillis());
            }
        } catch (StartException | RuntimeException e) {
            fail(
                    new StartException(
                            "cannot reopen %s: %s. Check the disk, and start again."
                                    .formatted(identity.dataDirectory(), e.getMessage()),
                            e));
        } finally {
            endRestart();
        }
        return isRunning;
    }

    /**
     * Returns whether the server has started. It has run with the same settings before, so a
     * failure is probably temporary, and is only logged.
     */
    private boolean tryStart() {
        try {
            server = Server.start(identity, settings, host, network);
            isRunning = true;
        } catch (StartException | RuntimeException e) {
            LOG.error("{} cannot restart yet, and tries again: {}", identity.id(), e.getMessage());
        }
        return isRunning;
    }

    private synchronized void endRestart() {
        isRestarting = false;
        notifyAll();
    }

    /** A stopped server rejects the watcher's requests, which is no error. */
    private synchronized void reportUnlessStopped(Exception error) {
        if (isRunning) {
            host.onFatalError().accept(error);
        }
    }

    private void fail(StartException cause) {
        failure = cause;
        host.onRemoval()
                .accept(
                        new RemovalNotice(
                                RemovalNotice.Kind.RESTART_FAILED,
                                String.valueOf(cause.getMessage())));
    }

    /** Like {@link Server#awaitReady()}, but waits across restarts. */
    public boolean awaitReady() throws InterruptedException {
        return awaitReady(Set.of());
    }

    /** Also waits until requests with the default settings succeed. */
    public boolean awaitServing() throws InterruptedException {
        return awaitAcrossRestarts(Server::awaitServing);
    }

    public boolean awaitReady(Set<NodeId> running) throws InterruptedException {
        return awaitAcrossRestarts(awaited -> awaited.awaitReady(running));
    }

    private interface Wait {
        boolean succeedsOn(Server awaited) throws InterruptedException;
    }

    private boolean awaitAcrossRestarts(Wait wait) throws InterruptedException {
        for (Server awaited = server; !wait.succeedsOn(awaited); awaited = server) {
            synchronized (this) {
                while (isRestarting) {
                    wait();
                }
                if (awaited.equals(server)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Throws the reason if the node could not be restarted. */
    public synchronized void throwIfFailed() throws StartException {
        if (failure != null) {
            throw failure;
        }
    }

    /** The latest server, which a restart replaces. */
    public Server server() {
        return server;
    }

    public synchronized void simulate(SimulatedNetwork changed) {
        network = changed;
        if (isRunning) {
            server.simulate(changed);
        }
    }

    /** See {@link Server#stop()}. */
    public synchronized void stop() throws InterruptedException {
        endRestart();
        if (isRunning) {
            isRunning = false;
            server.stop();
        }
    }

    public synchronized void kill() {
        endRestart();
        if (isRunning) {
            isRunning = false;
            server.kill();
        }
    }
}
