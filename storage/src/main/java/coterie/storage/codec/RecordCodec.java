package coterie.storage.codec;

import coterie.storage.binary.ChecksumFrame;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.Dot;
import coterie.storage.version.Siblings;
import java.nio.ByteBuffer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes a stored record, in format 1.
 *
 * <pre>
 * u8      format, 1
 * u32     CRC-32C of all that follows
 * varint  header length, so that older readers can skip new fields
 *   u8           flags: 1 = verified, 2 = has an actor
 *   u8           replica count
 *   u64, varint  the actor's incarnation and first counter, if present
 * …       the siblings ({@link VersionCodec})
 * </pre>
 */
public final class RecordCodec {

    public static final int FORMAT = 1;

    private static final int VERIFIED = 1;
    private static final int HAS_ACTOR = 2;

    private RecordCodec() {}

    public static void encode(Output out, StoredRecord record) {
        int frame = ChecksumFrame.begin(out, FORMAT);
        Actor actor = record.actor();
        out.varint(actor == null ? 2 : 2 + Long.BYTES + varintBytes(actor.firstCounter()));
        out.u8((record.verified() ? VERIFIED : 0) | (actor == null ? 0 : HAS_ACTOR));
        out.u8(record.replicaCount());
        if (actor != null) {
            out.u64(actor.incarnation());
            out.varint(actor.firstCounter());
        }
        VersionCodec.encode(out, record.siblings());
        ChecksumFrame.end(out, frame);
    }

    private static int varintBytes(long value) {
        return 1 + (Long.SIZE - 1 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    /**
     * Decodes the remaining bytes of a big-endian heap or mapped buffer, and leaves its position
     * unchanged. The result does not reference the buffer.
     *
     * @throws MalformedException if the checksum is wrong, the format is unknown, or the contents
     *     are invalid
     */
    public static StoredRecord decode(ByteBuffer buffer) throws MalformedException {
        return decode(buffer, _ -> false);
    }

    /**
     * Decodes a record for an update. If its only value is {@linkplain
     * coterie.storage.update.Update#replaces replaced}, that value is empty in the result, and
     * cannot be encoded. The checksum still covers it.
     */
    public static StoredRecord decode(ByteBuffer buffer, Predicate<Dot> isReplaced)
            throws MalformedException {
        Input in = ChecksumFrame.open(buffer, FORMAT, "record");
        int headerBytes = in.count(1);
        int bodyBytes = in.remaining() - headerBytes;
        int flags = in.u8();
        int replicaCount = in.u8();
        Actor actor = (flags & HAS_ACTOR) == 0 ? null : decodeActor(in);
        in.skip(in.remaining() - bodyBytes);
        Siblings siblings = VersionCodec.decodeSiblings(in, isReplaced);
        if (replicaCount < 1
                || replicaCount > StoredRecord.MAX_REPLICA_COUNT
                || in.remaining() > 0) {
            throw new MalformedException(
                    "record has an invalid replica count ("
                            + replicaCount
                            + ") or trailing bytes ("
                            + in.remaining()
                            + ")");
        }
        return new StoredRecord(siblings, replicaCount, actor, (flags & VERIFIED) != 0);
    }

    private static @Nullable Actor decodeActor(Input header) throws MalformedException {
        long incarnation = header.u64();
        long firstCounter = header.varint();
        if (firstCounter < 1) {
            throw new MalformedException(
                    "an actor's first counter must be positive, but is " + firstCounter);
        }
        return new Actor(incarnation, firstCounter);
    }
}
