package coterie.features.scan;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.message.MessageFields;
import coterie.cluster.register.RegisterCodec;
import coterie.cluster.register.Version;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.ChangeCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.Stamp;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.RangeEntry;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * One replica's state of one key in a range read.
 *
 * @param stamp equal on replicas with equal states; null if the key needs a single-key read
 * @param siblings an ordinary key's record, if values were requested
 * @param strongValue a strong key's value, if it has one and values were requested
 * @param deletedRun if present, the row stands for all keys after the previous row, up to and
 *     including its own
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RangeRow(
        byte[] key,
        @Nullable Stamp stamp,
        @Nullable Siblings siblings,
        StrongOutcome.@Nullable Found strongValue,
        @Nullable DeletedRun deletedRun) {

    private static final int STAMP = 1;
    private static final int SIBLINGS = 2;
    private static final int STRONG_VALUE = 4;
    private static final int DELETED_RUN = 8;

    public RangeRow {
        if (key.length < 1 || key.length > Key.MAX_KEY_BYTES) {
            throw new IllegalArgumentException("invalid key length: " + key.length + " bytes");
        }
    }

    public RangeRow(
            byte[] key,
            @Nullable Stamp stamp,
            @Nullable Siblings siblings,
            StrongOutcome.@Nullable Found strongValue) {
        this(key, stamp, siblings, strongValue, null);
    }

    /** Converts an entry of a scan, using {@code toRow} unless it is a run. */
    public static <V> RangeRow of(RangeEntry<V> entry, BiFunction<Key, V, RangeRow> toRow) {
        return switch (entry) {
            case RangeEntry.Stored<V>(Key key, V value) -> toRow.apply(key, value);
            case RangeEntry.Deleted<V>(Key key, DeletedRun run) ->
                    new RangeRow(key.bytes(), null, null, null, run);
        };
    }

    /**
     * Creates the row of a key whose state on this replica is unusable without a single-key read.
     */
    public static RangeRow requiringSingleKeyRead(Key key) {
        return new RangeRow(key.bytes(), null, null, null);
    }

    /** The approximate size of this row on the heap. */
    public long heapBytes() {
        return key.length
                + (siblings == null ? 0 : siblings.heapBytes())
                + (strongValue == null ? 0 : strongValue.content().heapBytes());
    }

    void encode(Output out) {
        MessageFields.putBytes(out, key);
        out.u8(
                (stamp != null ? STAMP : 0)
                        | (siblings != null ? SIBLINGS : 0)
                        | (strongValue != null ? STRONG_VALUE : 0)
                        | (deletedRun != null ? DELETED_RUN : 0));
        if (stamp != null) {
            ChangeCodec.encode(out, stamp);
        }
        if (siblings != null) {
            VersionCodec.encode(out, siblings);
        }
        if (strongValue != null) {
            RegisterCodec.encode(out, strongValue.version());
            VersionCodec.encode(out, strongValue.content());
        }
        if (deletedRun != null) {
            out.u32(deletedRun.keys());
            out.u64(deletedRun.digest().high());
            out.u64(deletedRun.digest().low());
        }
    }

    static RangeRow decode(Input in) throws MalformedException {
        byte[] key = MessageFields.readBytes(in);
        int flags = in.u8();
        return new RangeRow(
                key,
                (flags & STAMP) != 0 ? ChangeCodec.decodeStamp(in) : null,
                (flags & SIBLINGS) != 0 ? VersionCodec.decodeSiblings(in) : null,
                (flags & STRONG_VALUE) != 0 ? decodeFound(in) : null,
                (flags & DELETED_RUN) != 0 ? decodeRun(in) : null);
    }

    private static DeletedRun decodeRun(Input in) throws MalformedException {
        return new DeletedRun(
                MessageFields.readNonNegativeInt(in), new VersionDigest(in.u64(), in.u64()));
    }

    private static StrongOutcome.Found decodeFound(Input in) throws MalformedException {
        Version version = RegisterCodec.decodeVersion(in);
        if (VersionCodec.decodeValue(in) instanceof Content content) {
            return new StrongOutcome.Found(version, content);
        }
        throw new MalformedException("expected a strong key's value, but got a tombstone");
    }
}
