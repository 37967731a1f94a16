package coterie.cluster.transport;

import coterie.cluster.transport.status.RejectionReason;
import coterie.cluster.transport.status.TransportStatistics;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** The counters that the connections of all event loops share. */
final class TransportCounters {

    final AtomicInteger outgoingConnections = new AtomicInteger();
    final AtomicInteger incomingConnections = new AtomicInteger();
    final LongAdder framesIn = new LongAdder();
    final LongAdder framesOut = new LongAdder();
    final LongAdder bytesIn = new LongAdder();
    final LongAdder bytesOut = new LongAdder();
    final LongAdder writes = new LongAdder();
    final LongAdder malformedFrames = new LongAdder();
    final LongAdder unknownMessages = new LongAdder();
    final LongAdder droppedSends = new LongAdder();
    private final Map<RejectionReason, LongAdder> rejected = newCountersByReason();
    private final Map<RejectionReason, LongAdder> rejectedByPeers = newCountersByReason();

    void countRejection(RejectionReason reason) {
        count(rejected, reason);
    }

    void countRejectionByPeer(RejectionReason reason) {
        count(rejectedByPeers, reason);
    }

    TransportStatistics snapshot() {
        return new TransportStatistics(
                outgoingConnections.get(),
                incomingConnections.get(),
                framesIn.sum(),
                framesOut.sum(),
                bytesIn.sum(),
                bytesOut.sum(),
                writes.sum(),
                malformedFrames.sum(),
                unknownMessages.sum(),
                droppedSends.sum(),
                sums(rejected),
                sums(rejectedByPeers));
    }

    private static Map<RejectionReason, LongAdder> newCountersByReason() {
        Map<RejectionReason, LongAdder> counts = new EnumMap<>(RejectionReason.class);
        for (RejectionReason reason : RejectionReason.values()) {
            counts.put(reason, new LongAdder());
        }
        return counts;
    }

    private static void count(Map<RejectionReason, LongAdder> counts, RejectionReason reason) {
        counts.computeIfAbsent(reason, _ -> new LongAdder()).increment();
    }

    private static Map<RejectionReason, Long> sums(Map<RejectionReason, LongAdder> counts) {
        Map<RejectionReason, Long> sums = new EnumMap<>(RejectionReason.class);
        counts.forEach((reason, count) -> sums.put(reason, count.sum()));
        return Collections.unmodifiableMap(sums);
    }
}
