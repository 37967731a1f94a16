package coterie.cluster.transport;

import coterie.cluster.environment.Environment.Timer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Monitors one side of a connection. It sends a heartbeat frame in each interval, and closes the
 * connection after {@value #MAX_SILENT_INTERVALS} intervals of silence. Used on one event loop
 * only.
 *
 * <p>TCP takes minutes to notice a dead machine or a broken link, and then retries with growing
 * delays. A new connection works as soon as the network does. Both sides send heartbeats
 * unprompted, so a long frame in one direction does not delay the other.
 */
final class Heartbeat {

    /** The first byte of a heartbeat frame. No message starts with it. */
    static final int KIND = 0;

    static final int MAX_SILENT_INTERVALS = 5;

    private final ShardLoop loop;
    private final long intervalNanos;
    private final Runnable sendHeartbeat;
    private final Runnable onTimeout;
    private int silentIntervals;
    private @Nullable Timer timer;

    /**
     * Creates a monitor that is not yet started.
     *
     * @param onTimeout closes the connection
     */
    Heartbeat(ShardLoop loop, Duration interval, Runnable sendHeartbeat, Runnable onTimeout) {
        this.loop = loop;
        this.intervalNanos = interval.toNanos();
        this.sendHeartbeat = sendHeartbeat;
        this.onTimeout = onTimeout;
    }

    static boolean isHeartbeat(byte[] bytes, int offset) {
        return bytes[offset] == KIND;
    }

    void start() {
        silentIntervals = 0;
        scheduleTick();
    }

    private void scheduleTick() {
        timer = loop.environment().scheduleAligned(intervalNanos, this::onTick);
    }

    private void onTick() {
        if (silentIntervals == MAX_SILENT_INTERVALS) {
            onTimeout.run();
        } else {
            silentIntervals++;
            sendHeartbeat.run();
            scheduleTick();
        }
    }

    void onBytesReceived() {
        silentIntervals = 0;
    }

    void stop() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
