package coterie.replication.register;

/**
 * How a write is known again that a client sends more than once.
 *
 * @param high the first half of a hash of the key and the client's id
 * @param low the second half
 * @param digest of what the write asks for, which tells another write under the same id
 */
public record RequestId(long high, long low, long digest) {

    boolean isNamedAs(RequestId other) {
        return high == other.high && low == other.low;
    }
}
