package coterie.benchmarks.quorums;

import coterie.replication.shard.Environment;
import coterie.replication.shard.PeerListener;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.NodeId;
import coterie.server.TransportInterceptor;
import coterie.storage.Mailbox;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Adds latency to the links between nodes. Each message of a read or write gets its own delay, so
 * messages are reordered as they are over several connections. Gossip, leases and repair are not
 * delayed, because the aim is to measure requests and not to trigger failure detection.
 *
 * <p>Nothing is delayed before {@link #begin}.
 */
final class DelayedWires implements TransportInterceptor {

    private final DelayDistribution writes;
    private final DelayDistribution others;
    private final @Nullable NodeId slow;
    private final DelayScheduler line;
    private final LinkObserver crossings;
    private volatile boolean begun;

    /**
     * @param slow whatever of a request is sent to it takes {@link NodeCondition#SLOW_NANOS}
     *     longer, or null
     * @param crossings told of every message when it is sent and when an answer arrives
     */
    DelayedWires(
            LatencyProfile links,
            @Nullable NodeId slow,
            DelayScheduler line,
            LinkObserver crossings) {
        this.writes = links.writes();
        this.others = links.others();
        this.slow = slow;
        this.line = line;
        this.crossings = crossings;
    }

    /** From now on messages are delayed. */
    void begin() {
        begun = true;
    }

    @Override
    public Environment speaking(NodeId self, Environment transport, Mailbox mailbox) {
        return new Delayed(self, transport, mailbox);
    }

    @Override
    public PeerListener hearing(NodeId self, PeerListener node) {
        return crossings.hearing(self, node);
    }

    private long delay(NodeId to, Message message, RandomGenerator random) {
        DelayDistribution delay = of(message);
        if (!begun || delay == null) {
            return 0;
        }
        return delay.nanos(random) + (to.equals(slow) ? NodeCondition.SLOW_NANOS : 0);
    }

    /** The link's delay for such a message, or null where it is no part of a read or a write. */
    private @Nullable DelayDistribution of(Message message) {
        return switch (message) {
            case WriteRequest.Replicate _,
                    WriteRequest.ReplicateDelta _,
                    WriteRequest.ForwardWrite _ ->
                    writes;
            case PeerRequest.Read _,
                    PeerReply.ReadReply _,
                    PeerReply.Stored _,
                    PeerReply.Forwarded _,
                    PeerReply.Refused _ ->
                    others;
            default -> null;
        };
    }

    private final class Delayed implements Environment {
        private final NodeId self;
        private final Environment transport;
        private final Mailbox mailbox;
        private final SplittableRandom random = new SplittableRandom();

        Delayed(NodeId self, Environment transport, Mailbox mailbox) {
            this.self = self;
            this.transport = transport;
            this.mailbox = mailbox;
        }

        @Override
        public void send(NodeId to, Message message) {
            if (to.equals(self)) {
                transport.send(to, message);
                return;
            }
            crossings.sent(self, to, message);
            long nanos = delay(to, message, random);
            if (nanos == 0) {
                transport.send(to, message);
            } else {
                line.after(nanos, () -> mailbox.post(() -> transport.send(to, message)));
            }
        }

        @Override
        public long nanos() {
            return transport.nanos();
        }

        @Override
        public long wallMillis() {
            return transport.wallMillis();
        }

        @Override
        public RandomGenerator random() {
            return transport.random();
        }

        @Override
        public Timer after(long delayNanos, Runnable task) {
            return transport.after(delayNanos, task);
        }
    }
}
