package coterie.cluster.membership.log;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.RingChangeResult;

/** The result of proposing a command to the metadata log. */
public sealed interface ProposalResult {

    /**
     * The command was committed and accepted.
     *
     * @param state the current metadata, which includes the command and possibly later ones
     */
    record Committed(ClusterMetadata state) implements ProposalResult {}

    /** The command was committed, but changed nothing. */
    record Rejected(RingChangeResult.Rejected rejection) implements ProposalResult {}

    /**
     * The command has no effect, now or later.
     *
     * @param reason the reason, for the caller
     */
    record NotCommitted(String reason) implements ProposalResult {}

    /** The proposal timed out, and may still take effect. */
    record Unknown() implements ProposalResult {}
}
