package coterie.storage.binary;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The frame of a stored value: a u8 format, a u32 CRC-32C of the content, and the content. */
public final class ChecksumFrame {

    public static final int HEADER_BYTES = 1 + Integer.BYTES;

    private ChecksumFrame() {}

    /** Begins a frame, and returns its offset for {@link #end}. */
    public static int begin(Output out, int format) {
        out.u8(format);
        out.u32(0);
        return out.size() - HEADER_BYTES;
    }

    /** Stores the checksum of all that was written since {@link #begin}. */
    public static void end(Output out, int offset) {
        CRC32C checksum = new CRC32C();
        checksum.update(out.array(), offset + HEADER_BYTES, out.size() - offset - HEADER_BYTES);
        out.setU32(offset + 1, (int) checksum.getValue());
    }

    /**
     * Returns a reader of the content in the buffer's remaining bytes, without consuming them.
     *
     * @param name names the value in an error message
     * @throws MalformedException if the frame has another format or a wrong checksum
     */
    public static Input open(ByteBuffer buffer, int format, String name) throws MalformedException {
        Input in = new Input(buffer);
        int storedFormat = in.u8();
        if (storedFormat != format) {
            throw new MalformedException(name + " has unknown format " + storedFormat);
        }
        int storedChecksum = in.u32();
        // Every read of a record comes here, so move the position instead of allocating a slice.
        int start = buffer.position();
        CRC32C checksum = new CRC32C();
        checksum.update(buffer.position(start + HEADER_BYTES));
        buffer.position(start);
        if ((int) checksum.getValue() != storedChecksum) {
            throw new MalformedException(name + " has a wrong checksum");
        }
        return in;
    }
}
