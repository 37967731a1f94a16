package coterie.ring;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The full key of a value: a bucket name and a key within that bucket. It is immutable, provided
 * that callers do not modify its bytes.
 */
public final class Key implements Comparable<Key> {

    /** The maximum length of a key. The minimum is 1. */
    public static final int MAX_KEY_BYTES = 400;

    /** The maximum length of a bucket name. The minimum is 1. */
    public static final int MAX_BUCKET_LENGTH = 64;

    /** The first character of internal buckets' names, which clients cannot use. */
    public static final char INTERNAL_BUCKET_PREFIX = '~';

    /**
     * Marks a bucket with collections: keys that share the part before their first {@code /} are
     * stored together.
     */
    public static final String COLLECTIONS_SUFFIX = "@";

    /** The rule for bucket names, for error messages. */
    public static final String BUCKET_RULE =
            "1 to "
                    + MAX_BUCKET_LENGTH
                    + " of the characters A-Z, a-z, 0-9, '.', '_' and '-', with '@' allowed at the end";

    private final String bucket;
    private final byte[] bytes;
    private final long hash;
    private final long fullKeyHash;

    private Key(String bucket, byte[] bytes) {
        this.bucket = bucket;
        this.bytes = bytes;
        byte[] ascii = bucket.getBytes(StandardCharsets.US_ASCII);
        int end = collectionEnd(bucket, bytes);
        this.fullKeyHash = KeyHash.of(ascii, bytes);
        this.hash = end < 0 ? fullKeyHash : KeyHash.of(ascii, Arrays.copyOf(bytes, end));
    }

    /**
     * Validates and creates a key.
     *
     * @param bucket a {@linkplain #isClientBucket client bucket} or an {@linkplain
     *     #isInternalBucket internal bucket}
     * @param key 1 to {@value #MAX_KEY_BYTES} arbitrary bytes; the array is not copied, so the
     *     caller must not modify it afterwards
     * @throws IllegalArgumentException if the bucket name or the key's length is invalid
     */
    public static Key of(String bucket, byte[] key) {
        if (!isClientBucket(bucket) && !isInternalBucket(bucket)) {
            throw new IllegalArgumentException("bucket '" + bucket + "' is not " + BUCKET_RULE);
        }
        if (key.length < 1 || key.length > MAX_KEY_BYTES) {
            throw new IllegalArgumentException(
                    "a key of " + key.length + " bytes: 1 to " + MAX_KEY_BYTES + " are allowed");
        }
        return new Key(bucket, key);
    }

    /** Whether a client can use this bucket name: see {@link #BUCKET_RULE}. */
    public static boolean isClientBucket(String text) {
        return text.length() <= MAX_BUCKET_LENGTH
                && isValidName(hasCollections(text) ? text.substring(0, text.length() - 1) : text);
    }

    /**
     * Whether the bucket's keys are placed on the ring by hashing only the part before their first
     * {@code /}.
     */
    public static boolean hasCollections(String bucket) {
        return bucket.endsWith(COLLECTIONS_SUFFIX);
    }

    /** Whether all keys with this prefix are in one collection, and so have the prefix's hash. */
    public static boolean isWithinOneCollection(String bucket, byte[] prefix) {
        return prefix.length <= MAX_KEY_BYTES && collectionEnd(bucket, prefix) >= 0;
    }

    private static int collectionEnd(String bucket, byte[] key) {
        if (hasCollections(bucket)) {
            for (int i = 0; i < key.length; i++) {
                if (key[i] == '/') {
                    return i;
                }
            }
        }
        return -1;
    }

    /**
     * Whether the text consists of 1 to {@value #MAX_BUCKET_LENGTH} characters from {@code
     * A-Za-z0-9._-}.
     */
    public static boolean isValidName(String text) {
        if (text.isEmpty() || text.length() > MAX_BUCKET_LENGTH) {
            return false;
        }
        for (int i = 0; i < text.length(); i++) {
            if (!isNameCharacter(text.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    public static boolean isInternalBucket(String text) {
        return text.length() <= MAX_BUCKET_LENGTH
                && text.indexOf(INTERNAL_BUCKET_PREFIX) == 0
                && isClientBucket(text.substring(1));
    }

    private static boolean isNameCharacter(int c) {
        return (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || (c >= '0' && c <= '9')
                || c == '.'
                || c == '_'
                || c == '-';
    }

    public String bucket() {
        return bucket;
    }

    /** Returns the internal array, which the caller must not modify. */
    public byte[] bytes() {
        return bytes;
    }

    /** Returns the key's position on the ring. All keys of a collection have the same position. */
    public long hash() {
        return hash;
    }

    /**
     * Returns the {@link KeyHash} of the entire key, which differs between the keys of a
     * collection.
     */
    public long fullKeyHash() {
        return fullKeyHash;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Key that
                && fullKeyHash == that.fullKeyHash
                && bucket.equals(that.bucket)
                && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(fullKeyHash);
    }

    /** Orders by bucket, then by the key's unsigned bytes. Key listings use this order. */
    @Override
    public int compareTo(Key other) {
        int byBucket = bucket.compareTo(other.bucket);
        return byBucket != 0 ? byBucket : Arrays.compareUnsigned(bytes, other.bytes);
    }

    /** Returns {@code bucket/key}, with key bytes outside {@code A-Za-z0-9._-} percent-encoded. */
    @Override
    public String toString() {
        StringBuilder text =
                new StringBuilder(bucket.length() + 1 + bytes.length).append(bucket).append('/');
        for (byte b : bytes) {
            if (isNameCharacter(b)) {
                text.append((char) b);
            } else {
                text.append(String.format(Locale.ROOT, "%%%02X", b));
            }
        }
        return text.toString();
    }
}
