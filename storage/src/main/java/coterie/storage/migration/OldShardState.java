package coterie.storage.migration;

import coterie.storage.binary.ChecksumFrame;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.nio.ByteBuffer;

/** Formats 1 and 2 of a shard's state. They lack the last fields of format 3, which count as 0. */
public final class OldShardState {

    private static final int FORMAT_1_BYTES = 17;
    private static final int FORMAT_2_BYTES = 26;
    private static final int FORMAT_3_BYTES = 34;

    private OldShardState() {}

    /** Converts a state in format 1 or 2, and returns any other bytes unchanged. */
    public static ByteBuffer toFormat3(ByteBuffer state) throws MalformedException {
        int format = new Input(state).u8();
        if (format != 1 && format != 2) {
            return state;
        }
        Input in = ChecksumFrame.open(state, format, "the shard's state");
        int length = format == 1 ? FORMAT_1_BYTES : FORMAT_2_BYTES;
        if (in.remaining() != length) {
            throw new MalformedException(
                    "the shard's state has a wrong length for format " + format);
        }
        Output out = new Output();
        int frame = ChecksumFrame.begin(out, 3);
        out.bytes(in.bytes(length));
        out.zeros(FORMAT_3_BYTES - length);
        ChecksumFrame.end(out, frame);
        return ByteBuffer.wrap(out.toBytes());
    }
}
