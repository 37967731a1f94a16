package coterie.cluster.message;

import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the fields that several messages share. */
public final class MessageFields {

    private static final int PRESENT = 1;

    /** The minimum encoded size of a bucket, a key and a digest. */
    private static final int MIN_VERSION_BYTES = 4 + 2 * Long.BYTES;

    /** The encoded size of an empty context: zero actors, vector entries and single dots. */
    private static final int MIN_CONTEXT_BYTES = 3;

    private MessageFields() {}

    public static void putKey(Output out, Key key) {
        putBucket(out, key.bucket());
        putBytes(out, key.bytes());
    }

    public static Key readKey(Input in) throws MalformedException {
        return Key.of(readBucket(in), readBytes(in));
    }

    public static void putBucket(Output out, String bucket) {
        out.text(bucket);
    }

    public static String readBucket(Input in) throws MalformedException {
        String bucket = in.text();
        if (!Key.isClientBucket(bucket) && !Key.isInternalBucket(bucket)) {
            throw new MalformedException("'" + bucket + "' is not a valid bucket name");
        }
        return bucket;
    }

    public static void putBytes(Output out, byte[] bytes) {
        out.varint(bytes.length);
        out.bytes(bytes);
    }

    public static byte[] readBytes(Input in) throws MalformedException {
        return in.bytes(in.count(1));
    }

    public static void putNode(Output out, NodeId node) {
        out.text(node.value());
    }

    public static NodeId readNode(Input in) throws MalformedException {
        return new NodeId(in.text());
    }

    public static int readReplicaCount(Input in) throws MalformedException {
        int replicaCount = in.u8();
        if (replicaCount < 1 || replicaCount > StoredRecord.MAX_REPLICA_COUNT) {
            throw new MalformedException(
                    replicaCount
                            + " replicas; 1 to "
                            + StoredRecord.MAX_REPLICA_COUNT
                            + " are allowed");
        }
        return replicaCount;
    }

    /** The symbolic replica counts, whose wire codes lie above all numeric counts. Append only. */
    private static final List<ReplicaCount> SYMBOLIC_COUNTS =
            List.of(
                    ReplicaCount.Symbolic.ONE,
                    ReplicaCount.Symbolic.QUORUM,
                    ReplicaCount.Symbolic.ALL);

    private static final int FIRST_SYMBOLIC_CODE = 0x80;

    public static void putQuorumSize(Output out, ReplicaCount required) {
        if (required instanceof ReplicaCount.Exactly exactly) {
            out.u8(exactly.value());
        } else {
            out.u8(FIRST_SYMBOLIC_CODE + SYMBOLIC_COUNTS.indexOf(required));
        }
    }

    /** Reads how many of the n replicas must respond. */
    public static ReplicaCount readQuorumSize(Input in, int n) throws MalformedException {
        int code = in.u8();
        if (code >= FIRST_SYMBOLIC_CODE && code < FIRST_SYMBOLIC_CODE + SYMBOLIC_COUNTS.size()) {
            return SYMBOLIC_COUNTS.get(code - FIRST_SYMBOLIC_CODE);
        }
        if (code < 1 || code > n) {
            throw new MalformedException("invalid quorum size " + code + " for " + n + " replicas");
        }
        return new ReplicaCount.Exactly(code);
    }

    public static PartitionId readPartition(Input in) throws MalformedException {
        return new PartitionId(in.u16());
    }

    public static void putOptionalKey(Output out, @Nullable Key key) {
        out.u8(key != null ? PRESENT : 0);
        if (key != null) {
            putKey(out, key);
        }
    }

    public static @Nullable Key readOptionalKey(Input in) throws MalformedException {
        return (in.u8() & PRESENT) != 0 ? readKey(in) : null;
    }

    public static void putDigest(Output out, VersionDigest digest) {
        out.u64(digest.high());
        out.u64(digest.low());
    }

    public static VersionDigest readDigest(Input in) throws MalformedException {
        return new VersionDigest(in.u64(), in.u64());
    }

    public static void putVersions(Output out, List<ExpectedVersion> versions) {
        out.varint(versions.size());
        for (ExpectedVersion version : versions) {
            putKey(out, version.key());
            putDigest(out, version.digest());
        }
    }

    public static List<ExpectedVersion> readVersions(Input in, int max) throws MalformedException {
        int count = requireAtMost(max, in.count(MIN_VERSION_BYTES), "versions");
        List<ExpectedVersion> versions = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            versions.add(new ExpectedVersion(readKey(in), readDigest(in)));
        }
        return versions;
    }

    public static void putContexts(Output out, List<CausalContext> contexts) {
        out.varint(contexts.size());
        contexts.forEach(context -> VersionCodec.encode(out, context));
    }

    public static List<CausalContext> readContexts(Input in, int max) throws MalformedException {
        int count = requireAtMost(max, in.count(MIN_CONTEXT_BYTES), "contexts");
        List<CausalContext> contexts = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            contexts.add(VersionCodec.decodeContext(in));
        }
        return contexts;
    }

    /** Writes a list of times as the last field, which is omitted if the list is empty. */
    public static void putTrailingTimes(Output out, List<Long> times) {
        if (!times.isEmpty()) {
            out.varint(times.size());
            times.forEach(out::u64);
        }
    }

    public static List<Long> readTrailingTimes(Input in, int max) throws MalformedException {
        int count = in.remaining() == 0 ? 0 : requireAtMost(max, in.count(Long.BYTES), "times");
        List<Long> times = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            times.add(in.u64());
        }
        return times;
    }

    /** Writes a set of indexes into a list from the request. */
    public static void putIndexes(Output out, BitSet indexes) {
        putBytes(out, indexes.toByteArray());
    }

    public static BitSet readIndexes(Input in, int max) throws MalformedException {
        return BitSet.valueOf(in.bytes(requireAtMost(max / Byte.SIZE, in.count(1), "bytes")));
    }

    /**
     * Split Merkle tree leaves have a wider encoding, and therefore need their own message kinds.
     */
    public static void putLeaves(Output out, LeafSpan leaves) {
        if (leaves.splits() == 0) {
            out.u16(leaves.first());
            out.u16(leaves.last());
        } else {
            out.u8(leaves.splits());
            out.u32(leaves.first());
            out.u32(leaves.last());
        }
    }

    public static LeafSpan readLeaves(Input in, boolean areSplit) throws MalformedException {
        return areSplit
                ? new LeafSpan(in.u8(), in.u32(), in.u32())
                : new LeafSpan(0, in.u16(), in.u16());
    }

    public static int requireAtMost(int max, int number, String fieldName)
            throws MalformedException {
        if (number > max) {
            throw new MalformedException(
                    fieldName + ": " + number + " exceeds the maximum of " + max);
        }
        return number;
    }

    /** Reads a non-negative 32-bit number. */
    public static int readNonNegativeInt(Input in) throws MalformedException {
        int count = in.u32();
        if (count < 0) {
            throw new MalformedException("count out of range: " + Integer.toUnsignedLong(count));
        }
        return count;
    }

    /** Appends two times as a message's last fields, and omits a trailing {@link Value#NO_TIME}. */
    public static void putTimes(Output out, long first, long second) {
        if (first != Value.NO_TIME || second != Value.NO_TIME) {
            out.u64(first);
        }
        if (second != Value.NO_TIME) {
            out.u64(second);
        }
    }

    /**
     * Reads a time that {@link #putTimes} wrote. Returns {@link Value#NO_TIME} if it is omitted,
     * before 1970 or after 9999.
     */
    public static long readTime(Input in) throws MalformedException {
        long millis = in.remaining() < Long.BYTES ? Value.NO_TIME : in.u64();
        return millis < 0 || millis > Value.MAX_EXPIRY_MILLIS ? Value.NO_TIME : millis;
    }
}
