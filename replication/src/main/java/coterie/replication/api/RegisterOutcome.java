package coterie.replication.api;

import coterie.replication.register.RegisterState;
import coterie.ring.Epoch;

/** The response of a strong key's register, before any intent in it is resolved. */
public sealed interface RegisterOutcome permits StrongOutcome, RegisterOutcome.Seen {

    /**
     * The register was inspected, or an intent is in the way. Nothing was changed.
     *
     * @param state with its values where the request was a read without a token
     * @param epoch in which its replicas answered
     */
    record Seen(RegisterState state, Epoch epoch) implements RegisterOutcome {}
}
