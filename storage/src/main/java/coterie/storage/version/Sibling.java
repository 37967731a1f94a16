package coterie.storage.version;

/**
 * One of the concurrent values of a key.
 *
 * @param dot the write that created it
 * @param writtenAtMillis the coordinator's wall clock at the write, in milliseconds since 1970. It
 *     is informational, except with last-write-wins, where it comes from the {@code HybridClock}
 *     and decides which sibling a read returns
 * @param value the written value
 */
public record Sibling(Dot dot, long writtenAtMillis, Value value) {

    public boolean isTombstone() {
        return value instanceof Tombstone;
    }

    /** The tombstone that replaces this sibling's value after its expiry. */
    Sibling toExpiredTombstone() {
        return new Sibling(dot, writtenAtMillis, new Tombstone(value.expiresAtMillis()));
    }
}
