package coterie.consensus.member;

import coterie.consensus.Effects;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.LogState;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;

/** Collects the {@link Effects} of handling one message, tick or proposal. */
public final class EffectsBuilder {

    private final long nowNanos;
    private final List<LogState.Write> writes = new ArrayList<>();
    private final List<Effects.Send> sends = new ArrayList<>();
    private final List<LogNotification> notifications = new ArrayList<>();
    private final List<Enum<?>> events = new ArrayList<>();

    public EffectsBuilder(long nowNanos) {
        this.nowNanos = nowNanos;
    }

    /** Returns the time of the input that is being handled. */
    public long nowNanos() {
        return nowNanos;
    }

    public void persist(StateWrite write) {
        writes.add(write);
    }

    public void send(NodeId to, LogMessage message) {
        sends.add(new Effects.Send(to, message));
    }

    public void send(Iterable<NodeId> nodes, LogMessage message) {
        nodes.forEach(node -> send(node, message));
    }

    public void addNotification(LogNotification notification) {
        notifications.add(notification);
    }

    public void recordEvent(LogEvent event) {
        events.add(event);
    }

    public Effects build() {
        return new Effects(writes, new Effects.AfterPersist(sends, notifications, events));
    }
}
