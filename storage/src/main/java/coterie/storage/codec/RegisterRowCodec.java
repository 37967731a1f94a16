package coterie.storage.codec;

import coterie.storage.binary.ChecksumFrame;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.nio.ByteBuffer;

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

    private RegisterRowCodec() {}

    public static byte[] encode(byte[] content) {
        Output out = new Output(ChecksumFrame.HEADER_BYTES + content.length);
        int frame = ChecksumFrame.begin(out, FORMAT);
        out.bytes(content);
        ChecksumFrame.end(out, frame);
        return out.array();
    }

    /**
     * Decodes the remaining bytes of a big-endian heap or mapped buffer, and returns a copy of the
     * content.
     *
     * @throws MalformedException if the checksum is wrong or the format is unknown
     */
    public static byte[] decode(ByteBuffer buffer) throws MalformedException {
        Input in = ChecksumFrame.open(buffer, FORMAT, "row");
        return in.bytes(in.remaining());
    }
}
