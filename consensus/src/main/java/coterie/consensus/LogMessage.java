package coterie.consensus;

import org.jspecify.annotations.Nullable;

/**
 * A message between members about the replicated log. Everything beyond this interface is specific
 * to the protocol.
 */
public interface LogMessage {
    /** The sender's; a message of another one is not listened to. */
    Generation generation();

    /** Whether it asks for a vote; who may have forgotten how it voted must not answer. */
    boolean isVoteRequest();

    /** What it brings in place of all that its receiver knows, or null. */
    default @Nullable Snapshot snapshot() {
        return null;
    }
}
