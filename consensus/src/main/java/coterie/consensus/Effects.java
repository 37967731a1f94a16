package coterie.consensus;

import coterie.ring.NodeId;
import java.util.List;

/**
 * The actions that a {@link ReplicatedLog} requests after an input: writes to persist, and actions
 * to perform only once all those writes are durable. The messages depend on the writes, because a
 * promise must survive a crash.
 *
 * <p>Further inputs need not wait for these actions. However, effects must be executed in input
 * order, each after the previous one has completed, even if it persists nothing.
 *
 * @param writes the writes, in order; may be empty
 * @param afterPersist the actions to perform once the writes are durable
 */
public record Effects(List<LogState.Write> writes, AfterPersist afterPersist) {

    public Effects {
        writes = List.copyOf(writes);
    }

    public boolean isEmpty() {
        return writes.isEmpty() && afterPersist.isEmpty();
    }

    /**
     * The actions that may be performed only once all earlier writes are durable.
     *
     * @param sends the messages to send, in order; any may be lost. A message to this node is fed
     *     back as an input, so that its own vote also counts only once it is durable
     * @param notifications the notifications for the log's user
     * @param events rare events to count, as constants of the protocol's own enum
     */
    public record AfterPersist(
            List<Send> sends, List<LogNotification> notifications, List<Enum<?>> events) {

        public AfterPersist {
            sends = List.copyOf(sends);
            notifications = List.copyOf(notifications);
            events = List.copyOf(events);
        }

        public boolean isEmpty() {
            return sends.isEmpty() && notifications.isEmpty() && events.isEmpty();
        }
    }

    /** A message and its recipient. */
    public record Send(NodeId to, LogMessage message) {}
}
