package coterie.features.scan;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterCodec;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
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
    private static final int MIN_ENTRY_BYTES = 2;

    public static PartitionPage rejected(Reason reason) {
        return new PartitionPage(List.of(), null, false, reason);
    }

    public static PartitionPage ofOrdinaryKeys(
            List<byte[]> keys, byte @Nullable [] resumeAfter, boolean isVerified) {
        List<Entry> entries = new ArrayList<>(keys.size());
        for (byte[] key : keys) {
            entries.add(new Entry(key, Ballot.NONE, true));
        }
        return new PartitionPage(entries, resumeAfter, isVerified, null);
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
            boolean hasBallot = !entry.ballot().equals(Ballot.NONE);
            MessageFields.putBytes(out, entry.key());
            out.u8((entry.isPresent() ? PRESENT : 0) | (hasBallot ? WITH_BALLOT : 0));
            if (hasBallot) {
                RegisterCodec.encode(out, entry.ballot());
            }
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
            byte[] key = MessageFields.readBytes(in);
            int entryFlags = in.u8();
            Ballot ballot =
                    (entryFlags & WITH_BALLOT) != 0 ? RegisterCodec.decodeBallot(in) : Ballot.NONE;
            entries.add(new Entry(key, ballot, (entryFlags & PRESENT) != 0));
        }
        return new PartitionPage(entries, resumeAfter, (flags & VERIFIED) != 0, null);
    }

    /**
     * One listed key.
     *
     * @param ballot the ballot of the key's state
     * @param isPresent whether the key has a value
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Entry(byte[] key, Ballot ballot, boolean isPresent) {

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
