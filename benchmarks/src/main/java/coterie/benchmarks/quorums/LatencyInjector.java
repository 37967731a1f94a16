package coterie.benchmarks.quorums;

import coterie.cluster.environment.Environment;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.ring.NodeId;
import coterie.server.TransportInterceptor;
import coterie.storage.Mailbox;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Adds latency to the links between nodes. Each message of a read or write gets its own delay, so
 * messages are reordered as they are over several connections. Gossip, leases and repair are not
 * delayed, because the aim is to measure requests and not to trigger failure detection.
 *
 * <p>Nothing is delayed before {@link #setScenario}.
 */
final class LatencyInjector implements TransportInterceptor {

    /**
     * The one-way latency at LinkedIn with solid-state disks (LNKD-SSD), from table 3 in Bailis,
     * Venkataraman, Franklin, Hellerstein and Stoica, "Probabilistically Bounded Staleness for
     * Practical Partial Quorums" (PVLDB 5(8), 2012). It already includes disk time, and the real
     * syncs here add to it.
     */
    private static final ParetoExponentialDelay LINK_DELAY =
            new ParetoExponentialDelay(.9122, .235, 10, 1.66);

    /** The extra delay of messages to a slow node. */
    private static final long SLOW_NANOS = 10_000_000;

    private final DelayScheduler scheduler;
    private final NodeId slowNode;
    private volatile Scenario scenario = Scenario.LOOPBACK;

    /**
     * @param slowNode the node that is slow in {@link Scenario#SLOW_REPLICA}
     */
    LatencyInjector(DelayScheduler scheduler, NodeId slowNode) {
        this.scheduler = scheduler;
        this.slowNode = slowNode;
    }

    void setScenario(Scenario newScenario) {
        scenario = newScenario;
    }

    @Override
    public Environment wrapOutgoing(NodeId self, Environment transport, Mailbox mailbox) {
        return new DelayingEnvironment(self, transport, mailbox);
    }

    private long delayNanos(NodeId to, Message message, RandomGenerator random) {
        Scenario current = scenario;
        if (current == Scenario.LOOPBACK || !isPartOfReadOrWrite(message)) {
            return 0;
        }
        boolean isSlow = current == Scenario.SLOW_REPLICA && to.equals(slowNode);
        return LINK_DELAY.nextNanos(random) + (isSlow ? SLOW_NANOS : 0);
    }

    private static boolean isPartOfReadOrWrite(Message message) {
        return switch (message) {
            case WriteRequest.Replicate _,
                    WriteRequest.ReplicateGroup _,
                    WriteRequest.ReplicateDelta _,
                    WriteRequest.ReplicatePatch _,
                    WriteRequest.ForwardWrite _,
                    ReplicaRead _,
                    ReadReply _,
                    PeerReply.Stored _,
                    WriteRequest.ForwardReply _,
                    PeerReply.Refused _ ->
                    true;
            default -> false;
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
