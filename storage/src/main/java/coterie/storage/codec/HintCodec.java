package coterie.storage.codec;

import coterie.ring.Key;
import coterie.storage.Hint;
import coterie.storage.StoredRecord;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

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

    private static final int CHECKSUM_OFFSET = 1;
    private static final int CHECKSUMMED_START = CHECKSUM_OFFSET + Integer.BYTES;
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

    /** Writes the hint into an empty output. */
    public static void encode(Output out, Hint hint) {
        if (out.size() != 0) {
            throw new IllegalArgumentException("the output is not empty");
        }
        out.u8(FORMAT);
        out.u32(0);
        out.varint(HEADER_BYTES);
        out.u8(hint.countsTowardsQuorum() ? COUNTS_TOWARDS_QUORUM_FLAG : 0);
        out.u64(hint.createdAtMillis());
        out.u64(hint.order());
        CRC32C checksum = new CRC32C();
        checksum.update(out.array(), CHECKSUMMED_START, out.size() - CHECKSUMMED_START);
        out.setU32(CHECKSUM_OFFSET, (int) checksum.getValue());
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
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("hint has unknown format " + format);
        }
        int expectedChecksum = in.u32();
        int headerBytes = in.count(1);
        int recordBytes = in.remaining() - headerBytes;
        int start = buffer.position();
        int headerEnd = buffer.limit() - recordBytes;
        CRC32C checksum = new CRC32C();
        checksum.update(
                buffer.slice(start + CHECKSUMMED_START, headerEnd - start - CHECKSUMMED_START));
        if ((int) checksum.getValue() != expectedChecksum) {
            throw new MalformedException("hint has a wrong checksum");
        }
        int flags = in.u8();
        long createdAtMillis = in.u64();
        long order = in.u64();
        in.skip(in.remaining() - recordBytes);
        StoredRecord record = RecordCodec.decode(buffer.slice(headerEnd, recordBytes));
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
