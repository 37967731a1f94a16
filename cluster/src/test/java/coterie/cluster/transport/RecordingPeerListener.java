package coterie.cluster.transport;

import coterie.cluster.environment.PeerListener;
import coterie.cluster.message.Message;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Records messages and connection events, so that a test can wait for them. */
class RecordingPeerListener implements PeerListener {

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
        connectionEvents.add("rejected by " + peer + ": " + detail);
    }

    @Override
    public void onRejectedAsReplaced(NodeId peer) {
        connectionEvents.add("replaced, says " + peer);
    }

    /** Waits for the next message. */
    Received nextMessage() throws InterruptedException {
        return Await.next(messages);
    }

    /** Waits for the next connection event. */
    String nextConnectionEvent() throws InterruptedException {
        return Await.next(connectionEvents);
    }

    /** Waits for the given connection event, and discards earlier events. */
    void waitFor(String event) throws InterruptedException {
        String next = nextConnectionEvent();
        while (!next.equals(event)) {
            next = nextConnectionEvent();
        }
    }
}
