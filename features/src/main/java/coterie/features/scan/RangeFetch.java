package coterie.features.scan;

import coterie.cluster.message.MessageFields;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.row.RegisterTombstones;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.RangeScan;

/**
 * The parameters of a range read on one replica, which returns the first keys of the range,
 * including deleted ones.
 *
 * @param withValues whether to send values as well as stamps
 * @param maxBytes the uncompressed size of the rows at which the page ends
 * @param n the read's N
 * @param r the read's R; the receiver uses N and R to decide whether its reply counts towards the
 *     quorum
 * @param maxRunKeys the length at which a run of deleted keys ends, or {@link DeletedRun#DISABLED}
 */
public record RangeFetch(
        KeyRange keys,
        boolean isStrong,
        boolean withValues,
        int maxRows,
        int maxBytes,
        int n,
        int r,
        int maxRunKeys) {

    public static final int MAX_ROWS = 1_000;

    /** Leaves room for one more record of the maximum size in a frame. */
    public static final int MAX_BYTES = 512 << 10;

    private static final int STRONG = 1;
    private static final int VALUES = 2;
    private static final int REVERSE = 4;
    private static final int FROM = 8;
    private static final int BEFORE = 16;
    private static final int RUNS = 32;

    public RangeScan.OfRecords recordScan() {
        return new RangeScan.OfRecords(keys, maxRows, maxBytes, maxRunKeys);
    }

    public RangeScan.OfRegisters registerScan(RegisterTombstones tombstones) {
        return new RangeScan.OfRegisters(keys, maxRows, maxBytes, maxRunKeys, tombstones);
    }

    void encode(Output out) {
        byte[] from = keys.from();
        byte[] before = keys.before();
        out.u8(
                (isStrong ? STRONG : 0)
                        | (withValues ? VALUES : 0)
                        | (keys.reverse() ? REVERSE : 0)
                        | (from != null ? FROM : 0)
                        | (before != null ? BEFORE : 0)
                        | (maxRunKeys != DeletedRun.DISABLED ? RUNS : 0));
        MessageFields.putBucket(out, keys.bucket());
        out.u16(keys.partition().value());
        MessageFields.putBytes(out, keys.prefix());
        if (from != null) {
            MessageFields.putBytes(out, from);
        }
        if (before != null) {
            MessageFields.putBytes(out, before);
        }
        out.u16(maxRows);
        out.u32(maxBytes);
        out.u8(n);
        out.u8(r);
        if (maxRunKeys != DeletedRun.DISABLED) {
            out.u32(maxRunKeys);
        }
    }

    static RangeFetch decode(Input in) throws MalformedException {
        int flags = in.u8();
        KeyRange keys =
                new KeyRange(
                        MessageFields.readBucket(in),
                        MessageFields.readPartition(in),
                        MessageFields.readBytes(in),
                        (flags & FROM) != 0 ? MessageFields.readBytes(in) : null,
                        (flags & BEFORE) != 0 ? MessageFields.readBytes(in) : null,
                        (flags & REVERSE) != 0);
        return new RangeFetch(
                keys,
                (flags & STRONG) != 0,
                (flags & VALUES) != 0,
                MessageFields.requireAtMost(MAX_ROWS, in.u16(), "rows"),
                MessageFields.requireAtMost(
                        MAX_BYTES, MessageFields.readNonNegativeInt(in), "bytes"),
                MessageFields.readReplicaCount(in),
                MessageFields.readReplicaCount(in),
                (flags & RUNS) != 0 ? MessageFields.readNonNegativeInt(in) : DeletedRun.DISABLED);
    }
}
