package coterie.storage.core;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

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
    private static final int FORMAT_WITHOUT_COMMITS = 1;
    private static final int FORMAT_WITHOUT_RUN_ID = 2;

    /**
     * Layout: u8 format, u32 CRC-32C of all that follows, u64 incarnation, u64 sequence, u8
     * isCleanShutdown, u64 commitNumber, u8 mayHaveLostData, u64 runId. Format 1 ends after {@code
     * isCleanShutdown}, and format 2 ends before {@code runId}.
     */
    byte[] encode() {
        Output out = new Output();
        out.u8(FORMAT);
        out.u32(0);
        out.u64(incarnation);
        out.u64(sequence);
        out.u8(isCleanShutdown ? 1 : 0);
        out.u64(commitNumber);
        out.u8(mayHaveLostData ? 1 : 0);
        out.u64(runId);
        byte[] bytes = out.toBytes();
        ByteBuffer.wrap(bytes).putInt(1, checksum(ByteBuffer.wrap(bytes)));
        return bytes;
    }

    public static ShardState decode(ByteBuffer bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format < FORMAT_WITHOUT_COMMITS || format > FORMAT) {
            throw new MalformedException("the shard's state has the unknown format " + format);
        }
        if (in.u32() != checksum(bytes)) {
            throw new MalformedException("the shard's state has a wrong checksum");
        }
        long incarnation = in.u64();
        long sequence = in.u64();
        boolean isCleanShutdown = in.u8() == 1;
        boolean hasCommitNumber = format > FORMAT_WITHOUT_COMMITS;
        long commitNumber = hasCommitNumber ? in.u64() : 0;
        boolean mayHaveLostData = hasCommitNumber && in.u8() == 1;
        long runId = format > FORMAT_WITHOUT_RUN_ID ? in.u64() : 0;
        if (in.remaining() > 0) {
            throw new MalformedException("the shard's state is too long for format " + format);
        }
        return new ShardState(
                incarnation, sequence, isCleanShutdown, commitNumber, mayHaveLostData, runId);
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        int from = bytes.position() + 1 + Integer.BYTES;
        crc.update(bytes.slice(from, bytes.limit() - from));
        return (int) crc.getValue();
    }
}
