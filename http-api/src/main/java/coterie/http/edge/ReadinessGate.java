package coterie.http.edge;

import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestRejectedException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Controls whether the node currently accepts client requests for data. Thread-safe. */
public final class ReadinessGate {

    private volatile @Nullable String closedReason;
    private volatile Supplier<@Nullable String> suspension = () -> null;
    private volatile Supplier<@Nullable String> restriction = () -> null;
    private volatile Supplier<@Nullable String> obstacle = () -> null;
    private volatile boolean draining;
    private boolean isPermanentlyClosed;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();

    /**
     * Creates a closed gate.
     *
     * @param reason a human-readable reason, such as "starting"
     */
    public ReadinessGate(String reason) {
        this.closedReason = reason;
    }

    /** Starts accepting requests, unless the gate was closed permanently. */
    public synchronized void open() {
        if (!isPermanentlyClosed) {
            closedReason = null;
        }
    }

    /** Changes the human-readable reason of a gate that has not opened yet. */
    public synchronized void updateClosedReason(String reason) {
        if (!isPermanentlyClosed && closedReason != null) {
            closedReason = reason;
        }
    }

    /** Closes the gate permanently, with a human-readable reason. */
    public synchronized void close(String reason) {
        isPermanentlyClosed = true;
        closedReason = reason;
        listeners.forEach(Runnable::run);
    }

    /**
     * Runs a short task, on any thread and perhaps twice, once the gate has closed permanently.
     *
     * @return an action that cancels it
     */
    public Runnable whenClosed(Runnable task) {
        listeners.add(task);
        if (!isOpen() && isPermanentlyClosed()) {
            task.run();
        }
        return () -> listeners.remove(task);
    }

    /** Closes the gate permanently, and makes rejections carry {@code Connection: close}. */
    public synchronized void drain() {
        draining = true;
        if (!isPermanentlyClosed) {
            close("the node is draining before it shuts down; use another node");
        }
    }

    /** Makes the open gate reject requests for as long as the supplier returns a reason. */
    public void suspendWhile(Supplier<@Nullable String> reason) {
        suspension = reason;
    }

    /** Like {@link #suspendWhile}, but {@link #requireOpenForMembership} still passes. */
    public void restrictWhile(Supplier<@Nullable String> reason) {
        restriction = reason;
    }

    /**
     * Makes the node not ready, although it accepts requests, while the supplier returns a reason.
     */
    public void reportNotReadyWhile(Supplier<@Nullable String> reason) {
        obstacle = reason;
    }

    /** Why a request with the default settings would fail, or null if the node is ready. */
    public @Nullable String notReadyReason() {
        String reason = closedReason();
        return reason != null ? reason : obstacle.get();
    }

    /** Whether the gate has opened and not closed since. It may be suspended. */
    public boolean isOpen() {
        return closedReason == null;
    }

    public synchronized boolean isPermanentlyClosed() {
        return isPermanentlyClosed;
    }

    /** Why requests are rejected, or null while they are accepted. */
    public @Nullable String closedReason() {
        String reason = closedOrSuspendedReason();
        return reason != null ? reason : restriction.get();
    }

    private @Nullable String closedOrSuspendedReason() {
        String reason = closedReason;
        return reason != null ? reason : suspension.get();
    }

    public boolean isDraining() {
        return draining;
    }

    /** Throws {@link RequestRejectedException} unless the node accepts requests. */
    public void requireOpen(HttpExchange exchange) {
        rejectIfPresent(closedReason(), exchange);
    }

    /** Like {@link #requireOpen}, for a change of the members that a migration may wait for. */
    public void requireOpenForMembership(HttpExchange exchange) {
        rejectIfPresent(closedOrSuspendedReason(), exchange);
    }

    private void rejectIfPresent(@Nullable String reason, HttpExchange exchange) {
        if (reason != null) {
            if (isDraining()) {
                exchange.framing().setConnectionClose();
            }
            throw new RequestRejectedException(Problem.notReady(reason));
        }
    }
}
