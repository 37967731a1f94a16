package coterie.consensus;

import org.jspecify.annotations.Nullable;

/**
 * A message between members about the replicated log. Everything beyond this interface is specific
 * to the protocol.
 */
public interface LogMessage {
    /**
     * Returns the sender's generation. The consensus protocol only receives messages of its own
     * generation.
     */
    Generation generation();

    /**
     * Whether the message requests a vote. A node that may have lost its earlier votes must not
     * respond to such a message.
     */
    boolean isVoteRequest();

    /**
     * Whether the message only asks for chosen entries, and so need not wait for earlier writes.
     */
    default boolean isCatchUpRequest() {
        return false;
    }

    /** Returns the snapshot that replaces the receiver's log, or null if the message has none. */
    default @Nullable Snapshot snapshot() {
        return null;
    }
}
