package coterie.features.strong.lock;

import coterie.ring.Key;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * The name of a lock.
 *
 * @param value a string that satisfies {@link #RULE}
 */
public record LockName(String value) {

    /** Describes valid names, for error messages. */
    public static final String RULE =
            "1 to "
                    + Key.MAX_BUCKET_LENGTH
                    + " of the characters A-Z, a-z, 0-9, '.', '_', '-', ':' and '/', not starting with ':' or '/'";

    private static final String BUCKET = Key.INTERNAL_BUCKET_PREFIX + "locks";

    /**
     * Holds the highest fencing token of all locks that {@link LockRemover} has removed, as a free
     * lock. No real lock can have its name.
     */
    static final Key REMOVED_LOCKS = Key.of(BUCKET, "/removed".getBytes(StandardCharsets.US_ASCII));

    private static final Pattern SEPARATOR = Pattern.compile("[:/]");

    /**
     * @throws IllegalArgumentException if the name is invalid
     */
    public LockName {
        if (!isValid(value)) {
            throw new IllegalArgumentException("lock '" + value + "' is not " + RULE);
        }
    }

    public static boolean isValid(String value) {
        return Key.isValidName(scopeOf(value))
                && Key.isValidName(SEPARATOR.matcher(value).replaceAll("-"));
    }

    /** The name up to its first separator, which access roles treat as a bucket. */
    public static String scopeOf(String value) {
        return SEPARATOR.split(value, 2)[0];
    }

    /** Whether the strong key holds a lock. */
    public static boolean isLock(Key key) {
        return key.bucket().equals(BUCKET);
    }

    /** The strong key that holds the lock. */
    public Key key() {
        return Key.of(BUCKET, value.getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public String toString() {
        return value;
    }
}
