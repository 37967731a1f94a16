package coterie.replication.transport;

import coterie.replication.shard.Environment.Timer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Monitors one side of a connection. It sends a heartbeat frame in each interval, and closes the
 * connection after {@value #MISSED} intervals of silence. Used on one event loop only.
 *
 * <p>TCP takes minutes to notice a dead machine or a cut cable, and then retries with growing
 * delays. A new connection works as soon as the network does. Both sides send heartbeats
 * unprompted, so a long frame in one direction does not delay the other.
 */
final class Heartbeat {

    /** The first byte of such a frame, which no message has. */
    static final int KIND = 0;

    /** So many intervals may pass in silence. */
    static final int MISSED = 5;

    private final ShardLoop loop;
    private final long intervalNanos;
    private final Runnable send;
    private final Runnable silent;
    private int missed;
    private @Nullable Timer timer;

    /**
     * A watch that has yet to be started.
     *
     * @param send sends a heartbeat
     * @param silent gives the connection up
     */
    Heartbeat(ShardLoop loop, Duration interval, Runnable send, Runnable silent) {
        this.loop = loop;
        this.intervalNanos = interval.toNanos();
        this.send = send;
        this.silent = silent;
    }

    static boolean is(byte[] bytes, int at) {
        return bytes[at] == KIND;
    }

    void start() {
        missed = 0;
        next();
    }

    private void next() {
        timer = loop.environment().onBeat(intervalNanos, this::beat);
    }

    private void beat() {
        if (missed == MISSED) {
            silent.run();
        } else {
            missed++;
            send.run();
            next();
        }
    }

    /** Something came from the other side. */
    void heard() {
        missed = 0;
    }

    void stop() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
