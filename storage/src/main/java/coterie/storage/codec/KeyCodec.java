package coterie.storage.codec;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes and decodes the table keys of records and of the listing index. In unsigned byte order,
 * records sort by (partition, key hash, bucket, key), which suits Merkle trees, transfers and
 * scans. The index sorts by (partition, bucket, key).
 *
 * <p>A zero byte terminates the bucket name, which never contains one. The longest key has {@link
 * #MAX_HINT_BYTES} bytes, within LMDB's limit of 511.
 */
public final class KeyCodec {

    /** The maximum length of a record's table key. */
    public static final int MAX_BYTES =
            Short.BYTES + Long.BYTES + Key.MAX_BUCKET_LENGTH + 1 + Key.MAX_KEY_BYTES;

    /** The maximum length of a hint's table key. */
    public static final int MAX_HINT_BYTES = MAX_BYTES - Short.BYTES + NodeId.MAX_LENGTH + 1;

    private KeyCodec() {}

    public static byte[] recordKey(PartitionId partition, Key key) {
        int length = Short.BYTES + Long.BYTES + key.bucket().length() + 1 + key.bytes().length;
        Output out = new Output(length);
        encodeRecordKey(out, partition, key);
        assert out.size() == out.array().length;
        return out.array();
    }

    public static void encodeRecordKey(Output out, PartitionId partition, Key key) {
        out.u16(partition.value());
        encodeHashed(out, key);
    }

    /** Writes the key's hash, followed by the key. */
    static void encodeHashed(Output out, Key key) {
        out.u64(key.hash());
        encodeBucketAndKey(out, key.bucket(), key.bytes());
    }

    /** Converts a record's table key to its key in the listing index, by removing the hash. */
    public static byte[] listingKeyOf(byte[] recordKey) {
        byte[] listingKey = Arrays.copyOfRange(recordKey, Long.BYTES, recordKey.length);
        System.arraycopy(recordKey, 0, listingKey, 0, Short.BYTES);
        return listingKey;
    }

    /** Writes a key of the listing index. An empty key sorts before all keys of the bucket. */
    public static void encodeListingKey(
            Output out, PartitionId partition, String bucket, byte[] key) {
        out.u16(partition.value());
        encodeBucketAndKey(out, bucket, key);
    }

    /**
     * Writes a hint's table key, which sorts by (target node, key hash, bucket, key). A zero byte
     * terminates the node id, which never contains one.
     */
    public static void encodeHintKey(Output out, NodeId target, Key key) {
        encodeTarget(out, target);
        encodeHashed(out, key);
    }

    /** Extracts the bucket and key from a hint's table key. */
    public static Key decodeHintKey(ByteBuffer hintKey) throws MalformedException {
        Input in = new Input(hintKey);
        decodeTarget(in);
        return decodeHashed(in);
    }

    /**
     * Writes a key of the hint order index.
     *
     * @param order the hint's order number, or 0 to sort before all hints for the target
     */
    public static void encodeHintOrderKey(Output out, NodeId target, long order) {
        encodeTarget(out, target);
        out.u64(order);
    }

    /** Writes the prefix that all hint keys for the target node share. */
    public static void encodeTarget(Output out, NodeId target) {
        out.bytes(target.value().getBytes(StandardCharsets.US_ASCII));
        out.u8(0);
    }

    /** Reads a zero-terminated node id. */
    public static NodeId decodeTarget(Input in) throws MalformedException {
        StringBuilder name = new StringBuilder(NodeId.MAX_LENGTH);
        for (int c = in.u8(); c != 0; c = in.u8()) {
            name.append((char) c);
        }
        try {
            return new NodeId(name.toString());
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static void encodeBucketAndKey(Output out, String bucket, byte[] key) {
        out.ascii(bucket);
        out.u8(0);
        out.bytes(key);
    }

    public static Key decodeRecordKey(ByteBuffer recordKey) throws MalformedException {
        Input in = new Input(recordKey);
        in.u16();
        return decodeHashed(in);
    }

    /** Reads a hash and a key, consuming the rest of the input. */
    static Key decodeHashed(Input in) throws MalformedException {
        long hash = in.u64();
        Key key = decodeBucketAndKey(in);
        if (key.hash() != hash) {
            throw new MalformedException("the hash of " + key + " does not match the stored hash");
        }
        return key;
    }

    public static Key decodeListingKey(ByteBuffer listingKey) throws MalformedException {
        Input in = new Input(listingKey);
        in.u16();
        return decodeBucketAndKey(in);
    }

    private static Key decodeBucketAndKey(Input in) throws MalformedException {
        byte[] name = in.bytes(in.remaining());
        int end = 0;
        while (end < name.length && name[end] != 0) {
            end++;
        }
        try {
            String bucket = new String(name, 0, end, StandardCharsets.US_ASCII);
            return Key.of(
                    bucket, Arrays.copyOfRange(name, Math.min(end + 1, name.length), name.length));
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }
}
