package coterie.storage.core.tables;

import coterie.storage.binary.ChecksumFrame;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.migration.OldShardState;
import java.nio.ByteBuffer;

/**
 * The persistent metadata of a shard, stored with each LMDB commit and each commit log entry.
 *
 * @param incarnation the random id under which the shard issues dots (write identifiers)
 * @param sequence the last dot's counter, 0 if none was issued
 * @param isCleanShutdown whether the shard shut down cleanly, so that no later commit can have been
 *     lost
 * @param commitNumber the number of the commit that stored this state, from 1, which is also the
 *     number of its log entry
 * @param mayHaveLostData whether the shard is new, restored or was corrupt, and the necessary
 *     repairs have not been recorded yet
 * @param runId the random number that marks the log entries written since the last start
 */
public record ShardState(
        long incarnation,
        long sequence,
        boolean isCleanShutdown,
        long commitNumber,
        boolean mayHaveLostData,
        long runId) {

    private static final int FORMAT = 3;

    /**
     * Layout: u8 format, u32 CRC-32C of all that follows, u64 incarnation, u64 sequence, u8
     * isCleanShutdown, u64 commitNumber, u8 mayHaveLostData, u64 runId.
     */
    public byte[] encode() {
        Output out = new Output();
        int frame = ChecksumFrame.begin(out, FORMAT);
        out.u64(incarnation);
        out.u64(sequence);
        out.u8(isCleanShutdown ? 1 : 0);
        out.u64(commitNumber);
        out.u8(mayHaveLostData ? 1 : 0);
        out.u64(runId);
        ChecksumFrame.end(out, frame);
        return out.toBytes();
    }

    public static ShardState decode(ByteBuffer bytes) throws MalformedException {
        Input in = ChecksumFrame.open(OldShardState.toFormat3(bytes), FORMAT, "the shard's state");
        ShardState state =
                new ShardState(in.u64(), in.u64(), in.u8() == 1, in.u64(), in.u8() == 1, in.u64());
        if (in.remaining() > 0) {
            throw new MalformedException("the shard's state is too long");
        }
        return state;
    }
}
