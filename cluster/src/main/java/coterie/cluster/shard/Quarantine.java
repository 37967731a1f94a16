package coterie.cluster.shard;

import coterie.cluster.environment.Environment;
import coterie.cluster.environment.NodePort;
import coterie.cluster.message.Message;
import coterie.ring.NodeId;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Sends a shard's requests and replies. After a start it holds back those for a member that has yet
 * to say whether the data directory was rolled back past a purge, which usually takes one round
 * trip.
 */
final class Quarantine {

    /**
     * The limit on held messages. Beyond it the oldest is dropped, so that a frozen member cannot
     * crowd out the others.
     */
    static final int MAX_HELD_MESSAGES = 1_024;

    /**
     * A message is dropped after being held for this long, because nobody waits for it any more.
     */
    static final long MAX_HOLD_NANOS = 5_000_000_000L;

    private record Held(NodeId to, Message message, long sinceNanos) {}

    private final NodePort node;
    private final Environment environment;
    private Deque<Held> held = new ArrayDeque<>(0);

    Quarantine(NodePort node, Environment environment) {
        this.node = node;
        this.environment = environment;
    }

    void send(NodeId to, Message message) {
        if (node.mayShareRecordsWith(to)) {
            environment.send(to, message);
            return;
        }
        dropExpired();
        if (held.size() == MAX_HELD_MESSAGES) {
            held.removeFirst();
        }
        held.add(new Held(to, message, environment.nanos()));
    }

    /** Sends the messages that may leave now. */
    void release() {
        dropExpired();
        Deque<Held> before = held;
        held = new ArrayDeque<>(0);
        for (Held entry : before) {
            if (node.mayShareRecordsWith(entry.to)) {
                environment.send(entry.to, entry.message);
            } else {
                held.add(entry);
            }
        }
    }

    /**
     * Drops the messages that are held for the peer. The disconnection fails the pending requests
     * to it, so they must not be sent over the next connection and take effect after all.
     */
    void onDisconnected(NodeId peer) {
        held.removeIf(entry -> entry.to.equals(peer));
    }

    private void dropExpired() {
        while (!held.isEmpty()
                && environment.nanos() - held.getFirst().sinceNanos > MAX_HOLD_NANOS) {
            held.removeFirst();
        }
    }
}
