package coterie.cluster.testkit;

import coterie.cluster.message.Message;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The messages that the nodes of a test have sent to each other, in order. */
public final class SentMessages {

    private final List<Sent> messages = new ArrayList<>();

    private record Sent(NodeId from, NodeId to, Message message) {}

    public void add(NodeId from, NodeId to, Message message) {
        messages.add(new Sent(from, to, message));
    }

    /** Returns the sender of this message instance. Searches the newest messages first. */
    @SuppressWarnings("ReferenceEquality") // two nodes may send equal messages
    public NodeId senderOf(Message message) {
        return messages.reversed().stream()
                .filter(sent -> sent.message() == message)
                .findFirst()
                .orElseThrow()
                .from();
    }

    public <M extends Message> List<M> sentBy(NodeId from, Class<M> kind) {
        return select(sent -> sent.from().equals(from), kind);
    }

    public <M extends Message> List<M> sentTo(NodeId to, Class<M> kind) {
        return select(sent -> sent.to().equals(to), kind);
    }

    private <M extends Message> List<M> select(Predicate<Sent> filter, Class<M> kind) {
        return messages.stream()
                .filter(filter)
                .map(Sent::message)
                .filter(kind::isInstance)
                .map(kind::cast)
                .toList();
    }

    public void clear() {
        messages.clear();
    }
}
