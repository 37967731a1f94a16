package coterie.replication.strong.register;

/**
 * An acceptor's stored state for one strong key.
 *
 * @param since the partition's {@code since} epoch when the register was stored
 * @param promised the acceptor ignores lower ballots
 * @param ballot of the state
 * @param voted whether the acceptor voted for the state in that ballot, rather than only copied it
 * @param knowledge whether the acceptor may have lost earlier votes
 */
public record Register(
        long since,
        Ballot promised,
        Ballot ballot,
        boolean voted,
        Knowledge knowledge,
        RegisterState state) {

    /** What a replica knows of its own earlier votes for a key. */
    public enum Knowledge {
        /** It knows the last one. */
        WHOLE,
        /** It was stored while the replica had yet to learn what was chosen in the partition. */
        PARTIAL,
        /** What stood here could not be read any more, and nothing was voted for since. */
        DAMAGED
    }
}
