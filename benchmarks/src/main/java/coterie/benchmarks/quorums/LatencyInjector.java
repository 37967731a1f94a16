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
 * <p>Nothing is delayed before {@link #setDelays}.
 */
final class LatencyInjector implements TransportInterceptor {

    private record Delays(
            DelayDistribution writes, DelayDistribution others, @Nullable NodeId slowNode) {}

    private final DelayScheduler scheduler;
    private final LinkObserver observer;
    private volatile @Nullable Delays delays;

    /**
     * @param observer notified when a message is sent or received
     */
    LatencyInjector(DelayScheduler scheduler, LinkObserver observer) {
        this.scheduler = scheduler;
        this.observer = observer;
    }

    /**
     * Sets the delays of the messages that are sent from now on.
     *
     * @param slowNode the node whose incoming messages are delayed by an extra {@link
     *     NodeCondition#SLOW_NANOS}, or null
     */
    void setDelays(LatencyProfile links, @Nullable NodeId slowNode) {
        delays = new Delays(links.writeDelays(), links.otherDelays(), slowNode);
    }

    @Override
    public Environment wrapOutgoing(NodeId self, Environment transport, Mailbox mailbox) {
        return new DelayingEnvironment(self, transport, mailbox);
    }

    @Override
    public PeerListener wrapIncoming(NodeId self, PeerListener listener) {
        return observer.wrapListener(self, listener);
    }

    private long delayNanos(NodeId to, Message message, RandomGenerator random) {
        Delays current = delays;
        if (current == null) {
            return 0;
        }
        DelayDistribution delay = distributionFor(message, current);
        if (delay == null) {
            return 0;
        }
        return delay.nextNanos(random)
                + (to.equals(current.slowNode()) ? NodeCondition.SLOW_NANOS : 0);
    }

    /**
     * Returns the delay distribution for a message, or null if it is not part of a read or write.
     */
    private static @Nullable DelayDistribution distributionFor(Message message, Delays delays) {
        return switch (message) {
            case WriteRequest.Replicate _,
                    WriteRequest.ReplicateDelta _,
                    WriteRequest.ReplicatePatch _,
                    WriteRequest.ForwardWrite _ ->
                    delays.writes();
            case PeerRequest.Read _,
                    PeerReply.ReadReply _,
                    PeerReply.Stored _,
                    PeerReply.ForwardReply _,
                    PeerReply.Refused _ ->
                    delays.others();
            default -> null;
        };
    }

    private final class DelayingEnvironment implements Environment {
        private final NodeId self;
        private final Environment transport;
        private final Mailbox mailbox;
        private final SplittableRandom random = new SplittableRandom();

        DelayingEnvironment(NodeId self, Environment transport, Mailbox mailbox) {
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
            observer.onSend(self, to, message);
            long nanos = delayNanos(to, message, random);
            if (nanos == 0) {
                transport.send(to, message);
            } else {
                scheduler.schedule(nanos, () -> mailbox.post(() -> transport.send(to, message)));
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
        public Timer schedule(long delayNanos, Runnable task) {
            return transport.schedule(delayNanos, task);
        }
    }
}
