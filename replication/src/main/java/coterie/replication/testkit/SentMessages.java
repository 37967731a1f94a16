package coterie.replication.testkit;

import coterie.replication.transport.message.Message;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The messages that the nodes of a test have sent to each other, in order. */
public final class SentMessages {

    private final List<Sent> all = new ArrayList<>();

    private record Sent(NodeId from, NodeId to, Message message) {}

    public void add(NodeId from, NodeId to, Message message) {
        all.add(new Sent(from, to, message));
    }

    /** Who has said this very message, which was not long ago. */
    @SuppressWarnings("ReferenceEquality") // two nodes may say the same
    NodeId senderOf(Message message) {
        return all.reversed().stream()
                .filter(sent -> sent.message() == message)
                .findFirst()
                .orElseThrow()
                .from();
    }

    /** What a node said of a kind. */
    public <M extends Message> List<M> by(NodeId from, Class<M> kind) {
        return where(sent -> sent.from().equals(from), kind);
    }

    /** What a node was told of a kind. */
    public <M extends Message> List<M> to(NodeId to, Class<M> kind) {
        return where(sent -> sent.to().equals(to), kind);
    }

    private <M extends Message> List<M> where(Predicate<Sent> isMeant, Class<M> kind) {
        return all.stream()
                .filter(isMeant)
                .map(Sent::message)
                .filter(kind::isInstance)
                .map(kind::cast)
                .toList();
    }

    void clear() {
        all.clear();
    }
}
