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
 * @param persist the writes, in order; may be empty
 * @param then the actions to perform once the writes are durable
 */
public record Effects(List<LogState.Write> persist, Then then) {

    /** Copies. */
    public Effects {
        persist = List.copyOf(persist);
    }

    /** Whether there is nothing to do. */
    public boolean isEmpty() {
        return persist.isEmpty() && then.isEmpty();
    }

    /**
     * The actions that may be performed only once all earlier writes are durable.
     *
     * @param sends the messages to send, in order; any may be lost. A message to this node is fed
     *     back as an input, so that its own vote also counts only once it is durable
     * @param notices the notifications for the log's user
     * @param events rare events to count, as constants of the protocol's own enum
     */
    public record Then(List<Send> sends, List<LogNotification> notices, List<Enum<?>> events) {

        /** Copies. */
        public Then {
            sends = List.copyOf(sends);
            notices = List.copyOf(notices);
            events = List.copyOf(events);
        }

        /** Whether there is nothing to do. */
        public boolean isEmpty() {
            return sends.isEmpty() && notices.isEmpty() && events.isEmpty();
        }
    }

    /** A message and its recipient. */
    public record Send(NodeId to, LogMessage message) {}
}
