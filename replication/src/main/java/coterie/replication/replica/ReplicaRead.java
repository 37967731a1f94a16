package coterie.replication.replica;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.Receipt;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Requests a replica's record of the key. The reply is {@link ReadReply}.
 *
 * @param n the read's N
 * @param r the read's R; the receiver uses N and R to decide whether its reply counts towards the
 *     quorum
 * @param withHints whether to include the hints that the receiver stores for other members
 * @param knownDigest the digest of a record that the sender already has, so that the reply can omit
 *     it; or null
 * @param selection the only siblings that the reply needs, or null for all
 * @param others further keys, which the receiver may answer in the same reply
 */
public record ReplicaRead(
        long id,
        Epoch epoch,
        Key key,
        int n,
        int r,
        boolean withHints,
        @Nullable VersionDigest knownDigest,
        @Nullable EntrySelection selection,
        List<OtherKey> others)
        implements PeerRequest<ReadReply> {

    public static final int MAX_OTHERS = 127;

    private static final int WITH_HINTS = 1;
    private static final int WITH_KNOWN_DIGEST = 2;
    private static final int ONLY_MARKERS = 4;
    private static final int WITH_REGISTERS = 8;
    private static final int WITH_RECEIPT = 16;
    private static final int WITH_OTHERS = 32;

    public static MessageTable messages() {
        return MessageTable.of(
                row(0x01, ReplicaRead.class, ReplicaRead::decode),
                row(0x81, ReadReply.class, ReadReply::decode));
    }

    public record OtherKey(Key key, @Nullable VersionDigest knownDigest) {}

    /** Creates a read of one key. */
    public ReplicaRead(
            long id,
            Epoch epoch,
            Key key,
            int n,
            int r,
            boolean withHints,
            @Nullable VersionDigest knownDigest,
            @Nullable EntrySelection selection) {
        this(id, epoch, key, n, r, withHints, knownDigest, selection, List.of());
    }

    /** Creates a read whose reply always includes the record. */
    public ReplicaRead(long id, Epoch epoch, Key key, int n, int r, boolean withHints) {
        this(id, epoch, key, n, r, withHints, null, null);
    }

    /**
     * Creates a read whose reply counts as verified only if the receiver has every write that any
     * node may have sent it.
     */
    public static ReplicaRead requiringFullVerification(long id, Epoch epoch, Key key) {
        return new ReplicaRead(
                id,
                epoch,
                key,
                StoredRecord.MAX_REPLICA_COUNT,
                StoredRecord.MAX_REPLICA_COUNT,
                false);
    }

    @Override
    public PartitionId partition(Partitioner partitioner) {
        return partitioner.of(key);
    }

    @Override
    public ResponseTiming responseTiming() {
        return ResponseTiming.IMMEDIATE;
    }

    @Override
    public Class<ReadReply> replyType() {
        return ReadReply.class;
    }

    @Override
    public void encode(Output out) {
        List<Integer> hashes = selection == null ? List.of() : selection.identityHashes();
        Receipt receipt = selection == null ? null : selection.receipt();
        MessageFields.putKey(out, key);
        out.u8(n);
        out.u8(r);
        out.u8(
                (withHints ? WITH_HINTS : 0)
                        | (knownDigest != null ? WITH_KNOWN_DIGEST : 0)
                        | (selection != null ? ONLY_MARKERS : 0)
                        | (hashes.isEmpty() ? 0 : WITH_REGISTERS)
                        | (receipt != null ? WITH_RECEIPT : 0)
                        | (others.isEmpty() ? 0 : WITH_OTHERS));
        if (knownDigest != null) {
            MessageFields.putDigest(out, knownDigest);
        }
        if (!hashes.isEmpty()) {
            out.varint(hashes.size());
            hashes.forEach(out::u32);
        }
        if (receipt != null) {
            out.u64(receipt.idHash());
            out.u32(receipt.digest());
        }
        if (!others.isEmpty()) {
            out.varint(others.size());
            others.forEach(other -> encode(out, other));
        }
    }

    private static void encode(Output out, OtherKey other) {
        MessageFields.putKey(out, other.key());
        out.u8(other.knownDigest() == null ? 0 : WITH_KNOWN_DIGEST);
        if (other.knownDigest() != null) {
            MessageFields.putDigest(out, other.knownDigest());
        }
    }

    private static @Nullable VersionDigest decodeDigest(Input in, int flags)
            throws MalformedException {
        return (flags & WITH_KNOWN_DIGEST) != 0 ? MessageFields.readDigest(in) : null;
    }

    private static List<OtherKey> decodeOthers(Input in) throws MalformedException {
        int count = MessageFields.requireAtMost(MAX_OTHERS, in.count(1), "other keys");
        List<OtherKey> others = new ArrayList<>(count);
        while (others.size() < count) {
            others.add(new OtherKey(MessageFields.readKey(in), decodeDigest(in, in.u8())));
        }
        return others;
    }

    private static EntrySelection decodeSelection(Input in, int flags) throws MalformedException {
        List<Integer> hashes = new ArrayList<>();
        int count = (flags & WITH_REGISTERS) != 0 ? in.count(Integer.BYTES) : 0;
        while (hashes.size() < count) {
            hashes.add(in.u32());
        }
        return new EntrySelection(
                hashes, (flags & WITH_RECEIPT) != 0 ? new Receipt(in.u64(), in.u32()) : null);
    }

    static ReplicaRead decode(long id, Epoch epoch, Input in) throws MalformedException {
        Key key = MessageFields.readKey(in);
        int n = MessageFields.readReplicaCount(in);
        int r = MessageFields.readReplicaCount(in);
        int flags = in.u8();
        return new ReplicaRead(
                id,
                epoch,
                key,
                n,
                r,
                (flags & WITH_HINTS) != 0,
                decodeDigest(in, flags),
                (flags & ONLY_MARKERS) != 0 ? decodeSelection(in, flags) : null,
                (flags & WITH_OTHERS) != 0 ? decodeOthers(in) : List.of());
    }
}
