package coterie.storage.codec;

import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ChangePosition;

/** Encodes and decodes the types of the change index, for rows, messages and cursors. */
public final class ChangeCodec {
    private ChangeCodec() {}

    public static void encode(Output out, Stamp stamp) {
        out.u64(stamp.high());
        out.u64(stamp.middle());
        out.u64(stamp.low());
    }

    public static Stamp decodeStamp(Input in) throws MalformedException {
        return new Stamp(in.u64(), in.u64(), in.u64());
    }

    public static void encode(Output out, ChangePosition position) {
        out.u64(position.runId());
        out.varint(position.sequence());
    }

    public static ChangePosition decodePosition(Input in) throws MalformedException {
        return new ChangePosition(in.u64(), decodeSequenceNumber(in));
    }

    public static long decodeSequenceNumber(Input in) throws MalformedException {
        long number = in.varint();
        if (number < 0) {
            throw new MalformedException(
                    "sequence number is out of range: " + Long.toUnsignedString(number));
        }
        return number;
    }

    public static void encode(Output out, ChangeFilter filter) {
        out.text(filter.bucket());
        out.u8(filter.forRegisters() ? 1 : 0);
        out.varint(filter.prefix().length);
        out.bytes(filter.prefix());
        out.u16(filter.firstPartition());
        out.u16(filter.endPartition());
    }

    public static ChangeFilter decodeFilter(Input in) throws MalformedException {
        String bucket = in.text();
        if (!Key.isClientBucket(bucket)) {
            throw new MalformedException("'" + bucket + "' is not a valid bucket name");
        }
        return new ChangeFilter(bucket, in.u8() != 0, in.bytes(in.count(1)), in.u16(), in.u16());
    }
}
