package coterie.cluster.transport;

import coterie.cluster.environment.Environment;
import coterie.cluster.message.Message;
import coterie.ring.NodeId;
import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * The production {@link Environment} of one shard, backed by its event loop, the system clocks and
 * the peer connections.
 */
final class VertxEnvironment implements Environment {

    private final ShardLoop loop;
    private final Peers peers;
    private final RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());

    VertxEnvironment(ShardLoop loop, Peers peers) {
        this.loop = loop;
        this.peers = peers;
    }

    @Override
    public long nanos() {
        return ElapsedTime.nanos();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public void send(NodeId to, Message message) {
        if (to.equals(peers.self())) {
            loop.execute(() -> peers.notifyReceived(to, message));
        } else if (!loop.send(to, message)) {
            peers.countDroppedSend();
        }
    }

    @Override
    public boolean isCongested(NodeId peer) {
        return loop.isCongested(peer);
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        return loop.schedule(delayNanos, task);
    }
}
