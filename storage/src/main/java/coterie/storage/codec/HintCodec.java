package coterie.storage.codec;

import coterie.ring.Key;
import coterie.storage.binary.ChecksumFrame;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.row.Hint;
import coterie.storage.row.StoredRecord;
import java.nio.ByteBuffer;

/**
 * Encodes and decodes a hint, in format 1, and its row in the index that orders hints by age.
 *
 * <pre>
 * u8      format, 1
 * u32     CRC-32C of the header, including its length
 * varint  header length, so that older readers can skip new fields
 *   u8      flags: 1 = counts towards a write quorum
 *   u64     creation time, in milliseconds since 1970
 *   u64     order number
 * …       the record, with its own checksum ({@link RecordCodec})
 * </pre>
 */
public final class HintCodec {

    public static final int FORMAT = 1;

    private static final int HEADER_BYTES = 1 + 2 * Long.BYTES;
    private static final int COUNTS_TOWARDS_QUORUM_FLAG = 1;

    private HintCodec() {}

    /**
     * A hint's row in the order index.
     *
     * @param createdAtMillis when the hint was first written
     * @param accountedBytes the hint's accounted size
     * @param key the hint's key
     */
    public record OrderIndexRow(long createdAtMillis, long accountedBytes, Key key) {}

    public static void encode(Output out, Hint hint) {
        int frame = ChecksumFrame.begin(out, FORMAT);
        out.varint(HEADER_BYTES);
        out.u8(hint.countsTowardsQuorum() ? COUNTS_TOWARDS_QUORUM_FLAG : 0);
        out.u64(hint.createdAtMillis());
        out.u64(hint.order());
        ChecksumFrame.end(out, frame);
        RecordCodec.encode(out, hint.record());
    }

    /**
     * Decodes the remaining bytes of a big-endian heap or mapped buffer. The result does not
     * reference the buffer.
     *
     * @throws MalformedException if a checksum is wrong, the format is unknown, or the contents are
     *     invalid
     */
    public static Hint decode(ByteBuffer buffer) throws MalformedException {
        Input in = new Input(buffer);
        in.skip(ChecksumFrame.HEADER_BYTES);
        in.skip(in.count(1));
        ByteBuffer frame = buffer.slice(buffer.position(), buffer.remaining() - in.remaining());
        Input header = ChecksumFrame.open(frame, FORMAT, "hint");
        int _ = header.count(1);
        int flags = header.u8();
        long createdAtMillis = header.u64();
        long order = header.u64();
        StoredRecord record = RecordCodec.decode(in.slice(in.remaining()));
        if (order < 1) {
            throw new MalformedException("hint order number must be positive, but is " + order);
        }
        return new Hint(record, (flags & COUNTS_TOWARDS_QUORUM_FLAG) != 0, createdAtMillis, order);
    }

    /**
     * Writes a row of the order index: u64 creation time, u64 accounted size, then the key with its
     * hash.
     */
    public static void encode(Output out, OrderIndexRow row) {
        out.u64(row.createdAtMillis());
        out.u64(row.accountedBytes());
        KeyCodec.encodeHashed(out, row.key());
    }

    /** Reads a row of the order index. */
    public static OrderIndexRow decodeRow(ByteBuffer row) throws MalformedException {
        Input in = new Input(row);
        long createdAtMillis = in.u64();
        long accountedBytes = in.u64();
        return new OrderIndexRow(createdAtMillis, accountedBytes, KeyCodec.decodeHashed(in));
    }
}
