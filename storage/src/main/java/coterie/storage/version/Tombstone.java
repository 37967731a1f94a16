package coterie.storage.version;

/**
 * The marker of a delete, or what remains of an expired value. It is stored as a sibling, so that
 * it replicates and merges like any other write.
 *
 * @param expiresAtMillis the expiry time of the value that this tombstone replaces under the same
 *     dot, or {@link #NEVER} for a delete
 */
public record Tombstone(long expiresAtMillis) implements Value {
    /** The marker of a delete. */
    public static final Tombstone TOMBSTONE = new Tombstone(NEVER);

    @Override
    public int sizeBytes() {
        return 0;
    }

    /**
     * Ignores the time, because a tombstone with an expiry time means that some replica has already
     * expired the value.
     */
    @Override
    public boolean isExpiredAt(long nowMillis) {
        return hasExpiry();
    }

    @Override
    public String toString() {
        return hasExpiry() ? "EXPIRED at " + expiresAtMillis : "TOMBSTONE";
    }
}
