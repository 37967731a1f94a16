package coterie.cluster.metadata;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.bucket.ReplicationFactors;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Encodes and decodes a bucket's properties for {@link MetadataCodec}. */
@SuppressWarnings("EnumOrdinal") // the encoded enums are append-only
public final class BucketCodec {

    /**
     * A symbolic replica count, such as "quorum", is encoded as {@link #FIRST_SYMBOLIC_COUNT} plus
     * its ordinal.
     */
    private static final List<ReplicaCount.Symbolic> SYMBOLIC_COUNTS =
            List.of(ReplicaCount.Symbolic.values());

    private static final int FIRST_SYMBOLIC_COUNT = 128;

    /** A bit in the byte of a bucket's conflict mode. */
    private static final int OVERWRITE_FLAG = 128;

    private BucketCodec() {}

    /** Reads the properties that follow a bucket's name. */
    @FunctionalInterface
    public interface Reader {
        BucketProperties read(Input in) throws MalformedException;
    }

    public static void putAll(Output out, BucketTable buckets, Consumer<BucketProperties> writer) {
        out.varint(buckets.size());
        buckets.forEach((name, bucket) -> {
            out.text(name);
            writer.accept(bucket);
        });
    }

    public static BucketTable readAll(Input in, Reader reader) throws MalformedException {
        SortedMap<String, BucketProperties> buckets = new TreeMap<>();
        for (int remaining = in.count(2); remaining > 0; remaining--) {
            buckets.put(MetadataCodec.readBucketName(in), reader.read(in));
        }
        return BucketTable.of(buckets);
    }

    public static void putWithState(Output out, BucketProperties bucket) {
        QuorumChange change = bucket.quorumChange();
        put(out, bucket);
        putEarlierN(out, bucket);
        putTtlAndFeed(out, bucket);
        if (bucket.feedId() != 0) {
            out.varint(bucket.oldestCursorMillis());
        }
        if (change.isInProgress()) {
            out.u64(change.checkId());
            change.earlierW().values().forEach(w -> put(out, w));
            out.u8(change.removesBucket() ? 1 : 0);
        }
    }

    public static void putEarlierN(Output out, BucketProperties bucket) {
        out.u16(bucket.quorumChange().earlierW().keySet().stream().mapToInt(n -> 1 << n).sum());
    }

    public static BucketProperties readWithState(Input in) throws MalformedException {
        BucketProperties bucket = readProperties(in);
        ReplicationFactors earlierN = new ReplicationFactors(in.u16());
        bucket = readTtlAndFeed(in, bucket);
        if (bucket.feedId() != 0) {
            bucket = bucket.withOldestCursor(in.varint());
        }
        if (earlierN.isEmpty()) {
            return bucket;
        }
        long checkId = in.u64();
        SortedMap<Integer, ReplicaCount> earlierW = new TreeMap<>();
        for (int n : earlierN.values()) {
            earlierW.put(n, readReplicaCount(in));
        }
        return bucket.withQuorumChange(new QuorumChange(earlierW, checkId, in.u8() != 0));
    }

    public static void putTtlAndFeed(Output out, BucketProperties properties) {
        out.varint(properties.ttlMillis());
        out.varint(properties.changesMillis());
        if (properties.changesMillis() != 0) {
            out.u64(properties.feedId());
        }
    }

    public static BucketProperties readTtlAndFeed(Input in, BucketProperties properties)
            throws MalformedException {
        long ttlMillis = in.varint();
        long changesMillis = in.varint();
        return properties
                .withTtl(ttlMillis)
                .withFeed(changesMillis, changesMillis == 0 ? 0 : in.u64());
    }

    public static void put(Output out, BucketProperties properties) {
        out.u8(properties.n());
        put(out, properties.r());
        put(out, properties.w());
        out.u8(properties.kind().ordinal());
        out.u8(properties.conflict().ordinal() | (properties.overwrite() ? OVERWRITE_FLAG : 0));
    }

    public static BucketProperties readProperties(Input in) throws MalformedException {
        int n = in.u8();
        ReplicaCount r = readReplicaCount(in);
        ReplicaCount w = readReplicaCount(in);
        Quorum.Kind kind = MetadataCodec.byOrdinal(List.of(Quorum.Kind.values()), in.u8());
        int mode = in.u8();
        BucketProperties.Conflict conflict =
                MetadataCodec.byOrdinal(
                        List.of(BucketProperties.Conflict.values()), mode & ~OVERWRITE_FLAG);
        return new BucketProperties(n, r, w, kind, conflict)
                .withOverwrite((mode & OVERWRITE_FLAG) != 0);
    }

    private static void put(Output out, ReplicaCount count) {
        switch (count) {
            case ReplicaCount.Exactly exactly -> out.u8(exactly.value());
            case ReplicaCount.Symbolic symbolic ->
                    out.u8(FIRST_SYMBOLIC_COUNT + symbolic.ordinal());
        }
    }

    private static ReplicaCount readReplicaCount(Input in) throws MalformedException {
        int value = in.u8();
        return value < FIRST_SYMBOLIC_COUNT
                ? new ReplicaCount.Exactly(value)
                : MetadataCodec.byOrdinal(SYMBOLIC_COUNTS, value - FIRST_SYMBOLIC_COUNT);
    }
}
