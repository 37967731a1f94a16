package coterie.cluster.api;

import coterie.cluster.register.Version;
import coterie.ring.Key;

/**
 * The result of a transaction. After a {@link Failure} the client should resend it. All other
 * results are final.
 */
public sealed interface TransactionOutcome
        permits TransactionOutcome.Committed,
                TransactionOutcome.Rejected,
                StrongOutcome.IdInUse,
                Failure {

    /** All writes have taken effect, with this version. */
    record Committed(Version version) implements TransactionOutcome {}

    /** This key's condition or fencing check failed, so nothing was changed. */
    record Rejected(Key key, StrongOutcome.Rejection reason) implements TransactionOutcome {}
}
