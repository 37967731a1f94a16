package coterie.cluster.register;

/**
 * An acceptor's stored state for one strong key.
 *
 * @param sinceEpoch the value of {@link PartitionState#sinceEpoch} when the register was stored
 * @param promised the acceptor rejects ballots below this one
 * @param ballot the ballot in which the state was proposed
 * @param voted whether the acceptor voted for the state in that ballot, rather than only copied it
 * @param voteIntegrity whether the acceptor may have lost earlier votes
 */
public record Register(
        long sinceEpoch,
        Ballot promised,
        Ballot ballot,
        boolean voted,
        VoteIntegrity voteIntegrity,
        RegisterState state) {

    /** Whether a replica still has its latest vote for a key. */
    public enum VoteIntegrity {
        /** The replica has its latest vote. */
        COMPLETE,
        /** The register was stored while the replica was still catching up on the partition. */
        PARTIAL,
        /** The stored register was unreadable, and the replica has not voted since. */
        CORRUPT
    }
}
