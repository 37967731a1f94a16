package coterie.cluster.register;

/**
 * A lock's fencing token: the one that a request carries, or the highest that a key has seen.
 *
 * <p>A lock's tokens only increase. A holder that was paused, and resumes after another has taken
 * the lock, has the lower token and is rejected.
 *
 * @param lock the lock's name
 * @param token never negative
 */
public record FencingToken(String lock, long token) {

    /**
     * @throws IllegalArgumentException if the lock name is empty, or the token is negative
     */
    public FencingToken {
        if (lock.isEmpty() || token < 0) {
            throw new IllegalArgumentException(
                    "empty lock name or negative fencing token: '" + lock + "'=" + token);
        }
    }

    /** Whether a key that has recorded this token accepts a request with the other token. */
    boolean accepts(FencingToken other) {
        return lock.equals(other.lock) && token <= other.token;
    }
}
