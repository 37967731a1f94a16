package coterie.dynamodb.table;

import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import coterie.storage.binary.Output;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Maps DynamoDB's keys of up to 3 KB to storage keys of up to 400 bytes. This is a stored format.
 *
 * <p>An item's <i>position</i> in a table or index is a hash of the partition key, a slash, the
 * start of the sort key, and a digest of the primary key. So the items of one partition key form a
 * collection, in the order of their sort keys.
 */
public final class StorageKeys {
    private static final int PARTITION_PREFIX_BYTES = 23;
    private static final int MAX_SORT_KEY_BYTES = 352;
    private static final int DIGEST_BYTES = 16;

    /**
     * Positions that share this many bytes have truncated sort keys, and are ordered by their
     * digests.
     */
    public static final int TRUNCATED_PREFIX_BYTES = PARTITION_PREFIX_BYTES + MAX_SORT_KEY_BYTES;

    private StorageKeys() {}

    /** The bucket of the table or index with this id. */
    public static String bucket(long id) {
        return Key.INTERNAL_BUCKET_PREFIX + HexFormat.of().toHexDigits(id) + "@";
    }

    /** Returns the common prefix of all positions with this partition key. */
    public static byte[] prefix(byte[] partitionKey) {
        byte[] prefix =
                Arrays.copyOf(
                        Base64.getUrlEncoder().encode(sha256(partitionKey)),
                        PARTITION_PREFIX_BYTES);
        prefix[PARTITION_PREFIX_BYTES - 1] = '/';
        return prefix;
    }

    /** Returns the common prefix of all positions with this partition prefix and sort key. */
    public static byte[] prefix(byte[] partitionPrefix, byte[] sortKey) {
        Output out = new Output();
        out.bytes(partitionPrefix);
        escape(out, sortKey);
        return Arrays.copyOf(out.array(), Math.min(out.size(), TRUNCATED_PREFIX_BYTES));
    }

    /**
     * Returns an item's position in a table or index.
     *
     * @param keys the key attributes of that table or index
     */
    public static byte[] position(
            List<KeyAttribute> keys, List<KeyAttribute> tableKeys, Item item) {
        byte[] prefix = prefix(partitionKey(keys, item));
        byte[] start =
                keys.getLast().isPartitionKey() ? prefix : prefix(prefix, sortKey(keys, item));
        Output primaryKey = new Output(64);
        for (KeyAttribute key : tableKeys) {
            byte[] bytes = key.bytesIn(item);
            primaryKey.u32(bytes.length);
            primaryKey.bytes(bytes);
        }
        return ByteBuffer.allocate(start.length + DIGEST_BYTES)
                .put(start)
                .put(sha256(primaryKey.toBytes()), 0, DIGEST_BYTES)
                .array();
    }

    public static byte[] partitionKey(List<KeyAttribute> keys, Item item) {
        return keyBytes(keys, true, item);
    }

    /** Empty if there is no sort key. */
    public static byte[] sortKey(List<KeyAttribute> keys, Item item) {
        return keyBytes(keys, false, item);
    }

    private static byte[] keyBytes(List<KeyAttribute> keys, boolean isPartitionKey, Item item) {
        List<byte[]> values = new ArrayList<>(keys.size());
        for (KeyAttribute key : keys) {
            if (key.isPartitionKey() == isPartitionKey) {
                values.add(key.bytesIn(item));
            }
        }
        return values.isEmpty() ? new byte[0] : join(values);
    }

    /**
     * Joins the values of a key's attributes so that keys sort by the first value, then the second,
     * and so on. All values but the last are escaped and terminated.
     */
    public static byte[] join(List<byte[]> values) {
        if (values.size() == 1) {
            return values.getFirst();
        }
        Output out = new Output();
        values.subList(0, values.size() - 1).forEach(value -> escape(out, value));
        out.bytes(values.getLast());
        return out.toBytes();
    }

    public static boolean isTruncated(byte[] position) {
        return position.length == TRUNCATED_PREFIX_BYTES + DIGEST_BYTES;
    }

    /** Returns bytes that order the positions of one partition key by their complete sort keys. */
    public static byte[] untruncatedOrderingKey(byte[] sortKey, byte[] position) {
        Output out = new Output(sortKey.length + 2 * DIGEST_BYTES);
        escape(out, sortKey);
        out.bytes(Arrays.copyOfRange(position, position.length - DIGEST_BYTES, position.length));
        return out.toBytes();
    }

    /** Terminates the value so that the bytes after it cannot affect the order. */
    private static void escape(Output out, byte[] value) {
        for (byte next : value) {
            out.u8(Byte.toUnsignedInt(next));
            if (next == 0) {
                out.u8(0xFF);
            }
        }
        out.zeros(2);
    }

    /**
     * Returns the smallest byte string that is greater than every string with this prefix, or null
     * if there is none.
     */
    public static byte @Nullable [] prefixEnd(byte[] prefix) {
        for (int last = prefix.length - 1; last >= 0; last--) {
            if (prefix[last] != (byte) 0xFF) {
                byte[] end = Arrays.copyOf(prefix, last + 1);
                end[last]++;
                return end;
            }
        }
        return null;
    }

    public static byte[] sha256(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
    }
}
