package coterie.server;

import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.replication.transport.SimulatedNetwork;
import coterie.ring.NodeId;
import coterie.telemetry.Logging;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a node, and restarts it within the process to replace a corrupt shard with an empty one. The
 * new {@link Server} recovers as after a lost disk, so no component has to cope with storage that
 * changes beneath it. Thread-safe.
 */
public final class Supervisor {

    private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);
    private static final ThreadFactory THREADS =
            Thread.ofPlatform().daemon().name("supervisor").factory();

    private final NodeIdentity identity;
    private final Settings settings;
    private final HostContext host;
    private SimulatedNetwork network;
    private volatile Server server;
    private boolean isRunning = true;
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

    /** Starts a node. If a corrupt shard stops it, {@link HostContext#onRemoval} is called. */
    public static Supervisor start(NodeIdentity identity, Settings settings, HostContext host)
            throws StartException {
        return start(identity, settings, host, SimulatedNetwork.NONE);
    }

    static Supervisor start(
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
            try {
                while (restartWithout(server.corruptionWatcher().awaitShardsToSetAside())) {
                    THREADS.newThread(this::becomeReady).start();
                }
            } catch (StartException e) {
                stopUnlessStopped(e);
            }
        } catch (InterruptedException | RuntimeException e) {
            reportUnlessStopped(e);
        }
    }

    private void becomeReady() {
        try {
            server.awaitReady();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns whether a new server is running. */
    private synchronized boolean restartWithout(List<Integer> shards) throws InterruptedException {
        if (!isRunning || shards.isEmpty()) {
            return false;
        }
        LOG.warn("{} restarts to refill the corrupt shards {}", identity.id(), shards);
        isRunning = false;
        try {
            if (!server.stop(shards)) {
                throw new StartException("its storage did not close in time");
            }
            server = Server.start(identity, settings, host, network);
            isRunning = true;
        } catch (StartException | RuntimeException e) {
            fail(
                    new StartException(
                            "cannot replace the corrupt shards %s in %s: %s. Check the disk, and start again."
                                    .formatted(shards, identity.dataDirectory(), e.getMessage()),
                            e));
        }
        return isRunning;
    }

    private synchronized void stopUnlessStopped(StartException cause) throws InterruptedException {
        if (isRunning) {
            try {
                stop();
            } finally {
                fail(cause);
            }
        }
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
                                RemovalNotice.Kind.CORRUPT_SHARD,
                                String.valueOf(cause.getMessage())));
    }

    /** Like {@link Server#awaitReady()}, but waits across restarts. */
    public boolean awaitReady() throws InterruptedException {
        return awaitReady(Set.of());
    }

    boolean awaitReady(Set<NodeId> running) throws InterruptedException {
        for (Server awaited = server; !awaited.awaitReady(running); awaited = server) {
            // A restart holds the lock until the new server exists.
            synchronized (this) {
                if (awaited.equals(server)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Throws the reason if a corrupt shard has stopped the node. */
    synchronized void throwIfFailed() throws StartException {
        if (failure != null) {
            throw failure;
        }
    }

    /** The latest server, which a restart replaces. */
    public Server server() {
        return server;
    }

    synchronized void simulate(SimulatedNetwork changed) {
        network = changed;
        if (isRunning) {
            server.simulate(changed);
        }
    }

    /** See {@link Server#stop()}. */
    public synchronized void stop() throws InterruptedException {
        if (isRunning) {
            isRunning = false;
            server.stop();
        }
    }

    synchronized void kill() {
        if (isRunning) {
            isRunning = false;
            server.kill();
        }
    }
}
