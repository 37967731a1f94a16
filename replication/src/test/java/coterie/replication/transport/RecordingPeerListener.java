package coterie.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.PeerListener;
import coterie.replication.transport.message.Message;
import coterie.ring.NodeId;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A listener that keeps what it hears, for a test to wait for. */
class RecordingPeerListener implements PeerListener {

    /** After which a test gives up on what will not come; far beyond what anything here takes. */
    private static final long TIMEOUT_SECONDS = 20;

    final BlockingQueue<Received> messages = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> connectionEvents = new LinkedBlockingQueue<>();

    record Received(NodeId from, Message message) {}

    @Override
    public void onMessage(NodeId from, Message message) {
        messages.add(new Received(from, message));
    }

    @Override
    public void onConnected(NodeId peer) {
        connectionEvents.add("connected " + peer);
    }

    @Override
    public void onDisconnected(NodeId peer) {
        connectionEvents.add("disconnected " + peer);
    }

    @Override
    public void onRejectedAsFormerMember(NodeId peer, String detail) {
        connectionEvents.add("turned away by " + peer + ": " + detail);
    }

    /** The next message; waits for it. */
    Received nextMessage() throws InterruptedException {
        return await(messages);
    }

    /** The next change of contact; waits for it. */
    String nextConnectionEvent() throws InterruptedException {
        return await(connectionEvents);
    }

    /** Waits for a change of contact, whatever comes before it. */
    void waitFor(String event) throws InterruptedException {
        String next = nextConnectionEvent();
        while (!next.equals(event)) {
            next = nextConnectionEvent();
        }
    }

    static <T> T await(BlockingQueue<T> queue) throws InterruptedException {
        @Nullable T next = queue.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertThat(next).as("nothing came").isNotNull();
        return next;
    }
}
