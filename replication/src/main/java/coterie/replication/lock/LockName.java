package coterie.replication.lock;

import coterie.ring.Key;
import java.nio.charset.StandardCharsets;

/**
 * The name of a lock, which follows the rules for buckets.
 *
 * @param value 1 to 64 of {@code A-Za-z0-9._-}
 */
public record LockName(String value) {

    private static final String BUCKET = Key.OWN_BUCKET + "locks";

    /**
     * @throws IllegalArgumentException naming the offender and the rule
     */
    public LockName {
        if (!Key.isBucket(value)) {
            throw new IllegalArgumentException(
                    "lock '"
                            + value
                            + "' is not 1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of the characters A-Z, a-z, 0-9, '.', '_' and '-'");
        }
    }

    /** The strong key that holds the lock. */
    Key key() {
        return Key.of(BUCKET, value.getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public String toString() {
        return value;
    }
}
