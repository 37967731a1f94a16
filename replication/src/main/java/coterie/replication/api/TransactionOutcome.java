package coterie.replication.api;

import coterie.replication.register.Version;
import coterie.ring.Key;

/**
 * How a transaction ended. After a {@link Failure} it is to be sent again; all others are final.
 */
public sealed interface TransactionOutcome
        permits TransactionOutcome.Committed,
                TransactionOutcome.Refused,
                StrongOutcome.IdInUse,
                Failure {

    /** All its writes have taken effect, with this version. */
    record Committed(Version version) implements TransactionOutcome {}

    /** Nothing was changed, because of this key. */
    record Refused(Key key, StrongOutcome.Refusal why) implements TransactionOutcome {}
}
