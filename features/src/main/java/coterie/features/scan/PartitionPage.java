package coterie.features.scan;

import coterie.cluster.api.ListOutcome;
import coterie.cluster.message.MessageFields;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterCodec;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.scan.ListedRecord;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The next keys of one partition on a replica, in byte order, or the reason why it lists none.
 *
 * @param entries among all replicas' entries for a key, the highest ballot decides whether it
 *     exists. Ordinary keys have no ballots
 * @param resumeAfter the key after which the next page begins, or null at the end of the partition
 * @param isVerified false if the replica may have lost writes
 */
// The arrays are never compared, and the reasons are append-only, which a test enforces.
@SuppressWarnings({"ArrayRecordComponent", "EnumOrdinal"})
public record PartitionPage(
        List<Entry> entries,
        byte @Nullable [] resumeAfter,
        boolean isVerified,
        @Nullable Reason rejection) {

    private static final int VERIFIED = 1;
    private static final int REJECTED = 2;
    private static final int PRESENT = 1;
    private static final int WITH_BALLOT = 2;
    private static final int WITH_DIGEST = 4;
    private static final int WITH_SIBLINGS = 8;
    private static final int MIN_ENTRY_BYTES = 2;

    public static PartitionPage rejected(Reason reason) {
        return new PartitionPage(List.of(), null, false, reason);
    }

    void encode(Output out, RepeatedKeys positions) {
        out.u8((isVerified ? VERIFIED : 0) | (rejection != null ? REJECTED : 0));
        if (rejection != null) {
            out.u8(rejection.ordinal());
            return;
        }
        positions.put(out, resumeAfter);
        out.varint(entries.size());
        for (Entry entry : entries) {
            entry.encode(out);
        }
    }

    static PartitionPage decode(Input in, RepeatedKeys positions) throws MalformedException {
        int flags = in.u8();
        if ((flags & REJECTED) != 0) {
            return rejected(Reason.of(in.u8()));
        }
        byte[] resumeAfter = positions.read(in);
        int count = in.count(MIN_ENTRY_BYTES);
        List<Entry> entries = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            entries.add(Entry.decode(in));
        }
        return new PartitionPage(entries, resumeAfter, (flags & VERIFIED) != 0, null);
    }

    /**
     * One listed key.
     *
     * @param ballot the ballot of the key's state
     * @param isPresent whether the key has a value
     * @param digest as in {@link ListedRecord}
     * @param siblings as in {@link ListedRecord}
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Entry(
            byte[] key,
            Ballot ballot,
            boolean isPresent,
            @Nullable VersionDigest digest,
            @Nullable Siblings siblings) {

        public Entry(byte[] key, Ballot ballot, boolean isPresent) {
            this(key, ballot, isPresent, null, null);
        }

        static Entry of(ListedRecord record) {
            return new Entry(record.key(), Ballot.NONE, true, record.digest(), record.siblings());
        }

        long heapBytes() {
            return ListOutcome.heapBytes(key)
                    + (siblings == null ? 0 : ListedRecord.bytesOf(siblings));
        }

        private void encode(Output out) {
            boolean hasBallot = !ballot.equals(Ballot.NONE);
            MessageFields.putBytes(out, key);
            out.u8(
                    (isPresent ? PRESENT : 0)
                            | (hasBallot ? WITH_BALLOT : 0)
                            | (digest != null ? WITH_DIGEST : 0)
                            | (siblings != null ? WITH_SIBLINGS : 0));
            if (hasBallot) {
                RegisterCodec.encode(out, ballot);
            }
            if (digest != null) {
                out.u64(digest.high());
                out.u64(digest.low());
            }
            if (siblings != null) {
                VersionCodec.encode(out, siblings);
            }
        }

        private static Entry decode(Input in) throws MalformedException {
            byte[] key = MessageFields.readBytes(in);
            int flags = in.u8();
            return new Entry(
                    key,
                    (flags & WITH_BALLOT) != 0 ? RegisterCodec.decodeBallot(in) : Ballot.NONE,
                    (flags & PRESENT) != 0,
                    (flags & WITH_DIGEST) != 0 ? new VersionDigest(in.u64(), in.u64()) : null,
                    (flags & WITH_SIBLINGS) != 0 ? VersionCodec.decodeSiblings(in) : null);
        }

        /** Stands for the deleted keys after the previous entry, up to and including this one. */
        public static Entry endOfRun(byte[] key) {
            return new Entry(key, Ballot.NONE, false);
        }

        /** A key without any state looks the same, which is harmless. */
        public boolean isEndOfRun() {
            return !isPresent && ballot.equals(Ballot.NONE);
        }
    }
}
