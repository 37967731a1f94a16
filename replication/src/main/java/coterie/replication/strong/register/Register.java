package coterie.replication.strong.register;

/**
 * An acceptor's stored state for one strong key.
 *
 * @param sinceEpoch the partition's {@code sinceEpoch} epoch when the register was stored
 * @param promised the acceptor ignores lower ballots
 * @param ballot of the state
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

    /** What a replica knows of its own earlier votes for a key. */
    public enum VoteIntegrity {
        /** It knows the last one. */
        COMPLETE,
        /** It was stored while the replica had yet to learn what was chosen in the partition. */
        PARTIAL,
        /** What stood here could not be read any more, and nothing was voted for since. */
        CORRUPT
    }
}
