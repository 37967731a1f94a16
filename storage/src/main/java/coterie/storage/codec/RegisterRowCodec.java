package coterie.storage.codec;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Encodes and decodes a checksummed value, such as a row of the register table, in format 1.
 *
 * <pre>
 * u8      format, 1
 * u32     CRC-32C of all that follows
 * …       the content
 * </pre>
 */
public final class RegisterRowCodec {

    public static final int FORMAT = 1;

    private static final int HEADER_BYTES = 1 + Integer.BYTES;

    private RegisterRowCodec() {}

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
     * Decodes the remaining bytes of a big-endian heap or mapped buffer, and returns a copy of the
     * content.
     *
     * @throws MalformedException if the checksum is wrong or the format is unknown
     */
    public static byte[] decode(ByteBuffer buffer) throws MalformedException {
        Input in = new Input(buffer);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("row has unknown format " + format);
        }
        int expectedChecksum = in.u32();
        byte[] content = in.bytes(in.remaining());
        CRC32C checksum = new CRC32C();
        checksum.update(content);
        if ((int) checksum.getValue() != expectedChecksum) {
            throw new MalformedException("row has a wrong checksum");
        }
        return content;
    }
}
