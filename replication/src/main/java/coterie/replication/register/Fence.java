package coterie.replication.register;

/**
 * A token of a lock: the one with which a request comes, or the highest that has touched a key.
 *
 * <p>Tokens of a lock only grow. So whoever held it, was paused, and goes on after somebody else
 * has taken it, comes with the lower one, and is refused.
 *
 * @param lock its name
 * @param token never negative
 */
public record Fence(String lock, long token) {

    /**
     * @throws IllegalArgumentException where there is no name, or the token is negative
     */
    public Fence {
        if (lock.isEmpty() || token < 0) {
            throw new IllegalArgumentException("fence '" + lock + "'=" + token);
        }
    }

    /** Whether a key that this one has touched lets the other one through. */
    boolean admits(Fence other) {
        return lock.equals(other.lock) && token <= other.token;
    }
}
