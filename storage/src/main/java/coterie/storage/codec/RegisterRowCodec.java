package coterie.storage.codec;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Encodes and decodes a cell, in format 1.
 *
 * <pre>
 * u8      format, 1
 * u32     CRC-32C of all that follows
 * …       the content
 * </pre>
 */
public final class RegisterRowCodec {

    /** The format that is written. */
    public static final int FORMAT = 1;

    private static final int HEADER_BYTES = 1 + Integer.BYTES;

    private RegisterRowCodec() {}

    /** The bytes of a cell that holds this. */
    public static byte[] encode(byte[] content) {
        CRC32C checksum = new CRC32C();
        checksum.update(content);
        return ByteBuffer.allocate(HEADER_BYTES + content.length)
                .put((byte) FORMAT)
                .putInt((int) checksum.getValue())
                .put(content)
                .array();
    }

    /**
     * Reads what remains of a big-endian buffer, heap or mapped. The content shares nothing with
     * it.
     *
     * @throws MalformedException if the checksum is wrong or the format is not this one
     */
    public static byte[] decode(ByteBuffer buffer) throws MalformedException {
        Input in = new Input(buffer);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("a cell of the unknown format " + format);
        }
        int expectedChecksum = in.u32();
        byte[] content = in.bytes(in.remaining());
        CRC32C checksum = new CRC32C();
        checksum.update(content);
        if ((int) checksum.getValue() != expectedChecksum) {
            throw new MalformedException("a cell with a wrong checksum");
        }
        return content;
    }
}
