package coterie.replication.replica;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.SharingDecoder;
import coterie.ring.Epoch;
import coterie.storage.ShardMap;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replica's record of a key.
 *
 * @param verified whether a strict read may count this reply
 * @param matchesDigest whether the record matches {@link ReplicaRead#knownDigest}, in which case an
 *     empty record is sent instead
 * @param isLost whether the record has no write, and corruption may be the reason
 * @param isUndecided whether the record is empty, and only another replica can tell whether
 *     corruption is the reason
 * @param others the response to {@link ReplicaRead#others}, or null if there were none
 */
public record ReadReply(
        long id,
        Epoch epoch,
        ReplicatedRecord record,
        boolean verified,
        boolean matchesDigest,
        boolean isLost,
        boolean isUndecided,
        @Nullable Others others)
        implements SharingDecoder.Shareable {

    private static final int VERIFIED = 1;
    private static final int MATCHES_DIGEST = 2;
    private static final int LOST = 4;
    private static final int UNDECIDED = 8;
    private static final int WITH_OTHERS = 16;

    /**
     * The replies for the other keys of a read.
     *
     * @param shards the replica's shards, by which the sender can group its keys
     * @param replies for the first of the other keys, in their order. The rest is not answered
     */
    public record Others(ShardMap shards, List<ReadReply> replies) {}

    /** Creates the reply for one key. */
    public ReadReply(
            long id,
            Epoch epoch,
            ReplicatedRecord record,
            boolean verified,
            boolean matchesDigest,
            boolean isLost,
            boolean isUndecided) {
        this(id, epoch, record, verified, matchesDigest, isLost, isUndecided, null);
    }

    /** Creates a reply that includes the record. */
    public ReadReply(long id, Epoch epoch, ReplicatedRecord record, boolean verified) {
        this(id, epoch, record, verified, false, false, false);
    }

    public ReadReply with(Others answered) {
        return new ReadReply(
                id, epoch, record, verified, matchesDigest, isLost, isUndecided, answered);
    }

    @Override
    public boolean isWorthSharing() {
        return others == null && record.siblings().hasMapEntries();
    }

    @Override
    public ReadReply inReplyTo(long requestId, Epoch current) {
        return new ReadReply(
                requestId, current, record, verified, matchesDigest, isLost, isUndecided, others);
    }

    /** Whether the replica vouches for its record, or for the absence of one. */
    public boolean isConclusive() {
        return verified && !isLost && !isUndecided;
    }

    /** Returns a copy without the record, for a requester that already has it. */
    public ReadReply asDigestMatch() {
        return new ReadReply(
                id,
                epoch,
                new ReplicatedRecord(Siblings.NONE, 0),
                verified,
                true,
                isLost,
                isUndecided);
    }

    @Override
    public void encode(Output out) {
        out.u8(
                (verified ? VERIFIED : 0)
                        | (matchesDigest ? MATCHES_DIGEST : 0)
                        | (isLost ? LOST : 0)
                        | (isUndecided ? UNDECIDED : 0)
                        | (others != null ? WITH_OTHERS : 0));
        out.u8(record.replicaCount());
        VersionCodec.encode(out, record.siblings());
        if (others != null) {
            out.u8(others.shards().shards() - 1);
            out.varint(others.replies().size());
            others.replies().forEach(reply -> reply.encode(out));
        }
    }

    static ReadReply decode(long id, Epoch epoch, Input in) throws MalformedException {
        int flags = in.u8();
        ReadReply first = decodeOne(id, epoch, flags, in);
        if ((flags & WITH_OTHERS) == 0) {
            return first;
        }
        ShardMap shards = new ShardMap(in.u8() + 1);
        int count = MessageFields.requireAtMost(ReplicaRead.MAX_OTHERS, in.count(1), "other keys");
        List<ReadReply> replies = new ArrayList<>(count);
        while (replies.size() < count) {
            replies.add(decodeOne(id, epoch, in.u8(), in));
        }
        return first.with(new Others(shards, replies));
    }

    private static ReadReply decodeOne(long id, Epoch epoch, int flags, Input in)
            throws MalformedException {
        int replicaCount =
                MessageFields.requireAtMost(StoredRecord.MAX_REPLICA_COUNT, in.u8(), "replicas");
        return new ReadReply(
                id,
                epoch,
                new ReplicatedRecord(VersionCodec.decodeSiblings(in), replicaCount),
                (flags & VERIFIED) != 0,
                (flags & MATCHES_DIGEST) != 0,
                (flags & LOST) != 0,
                (flags & UNDECIDED) != 0);
    }
}
