package coterie.cluster.transport;

import coterie.cluster.transport.status.RejectionReason;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the rejection of a peer once, although the peer keeps reconnecting. Thread-safe.
 *
 * <p>It remembers only recent rejections, so that a port scanner cannot exhaust memory. It may
 * therefore repeat a message.
 */
final class RejectionLog {

    static final int MAX_ENTRIES = 256;

    private static final Logger LOG = LoggerFactory.getLogger(RejectionLog.class);

    private final SequencedMap<LoggedRejection, Boolean> recentRejections = new LinkedHashMap<>();

    private record LoggedRejection(String remoteHost, RejectionReason reason, String detail) {}

    /** Logs the rejection unless it was logged recently, and returns whether it did. */
    synchronized boolean log(String remoteHost, RejectionReason reason, String detail) {
        if (recentRejections.put(new LoggedRejection(remoteHost, reason, detail), true) != null) {
            return false;
        }
        if (recentRejections.size() > MAX_ENTRIES) {
            recentRejections.pollFirstEntry();
        }
        LOG.warn("rejected a peer at {}: {}", remoteHost, detail);
        return true;
    }
}
