package coterie.replication.strong;

import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.Receipts;
import coterie.replication.strong.register.Register;
import coterie.replication.strong.register.Register.VoteIntegrity;
import coterie.replication.strong.register.RegisterCodec;
import coterie.ring.Key;
import coterie.storage.RegisterRow;
import coterie.storage.RegisterRows;
import coterie.storage.Stamp;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import org.jspecify.annotations.Nullable;

/**
 * The content of the storage cell that holds a strong key's register.
 *
 * <p>The encoding is the time as a u64, then the register as {@link RegisterCodec} writes it.
 *
 * @param storedMillis when it last changed, by this node's wall clock
 */
record StoredRegister(long storedMillis, Register register) {

    /**
     * For so long a write that is sent again under its id finds its receipt, and a transaction its
     * record.
     */
    static final long RESULT_RETENTION_MILLIS = 10 * 60_000L;

    /** For so long a tombstone or a promise stays, since its round may still be in progress. */
    private static final long MIN_RETENTION_MILLIS = 1_000;

    /** About what a cell takes beside its value. */
    static final int OVERHEAD_BYTES = 256;

    /** Null where there is nothing, or nothing can be read. */
    static @Nullable StoredRegister decode(RegisterRow row) {
        if (!(row instanceof RegisterRow.Present(byte[] content))) {
            return null;
        }
        try {
            Input in = new Input(content);
            return new StoredRegister(in.u64(), RegisterCodec.decodeRegister(in));
        } catch (MalformedException e) {
            throw new IllegalStateException("a sound cell that makes no sense", e);
        }
    }

    /** Null also where the cell was damaged, and its replica has not voted since. */
    static @Nullable StoredRegister decodeIfIntact(RegisterRow row, PartitionState partition) {
        StoredRegister stored = decode(row);
        boolean isCorrupt =
                stored != null
                        && stored.isCurrentIn(partition)
                        && stored.register.voteIntegrity() == VoteIntegrity.CORRUPT;
        return isCorrupt ? null : stored;
    }

    /** False for what is left from an earlier time in which the node held the partition. */
    boolean isCurrentIn(PartitionState partition) {
        return register.sinceEpoch() == partition.sinceEpoch();
    }

    /** Whether it has been left alone for so long that no request will miss it. */
    boolean isOldEnoughToPurge(ShardContext shard) {
        return holdsRequestResult()
                ? Math.min(ageMillis(shard), shard.clock().millisSinceLastJump())
                        >= RESULT_RETENTION_MILLIS
                : ageMillis(shard) >= MIN_RETENTION_MILLIS;
    }

    /** Of one that may be forgotten: whether it holds a receipt or a transaction's record. */
    boolean holdsRequestResult() {
        return register.state().isPresent() || !register.state().receipts().equals(Receipts.NONE);
    }

    /** Of a tombstone: how much longer its bucket's feed needs it, or 0. */
    long remainingRetentionMillis(ShardContext shard, Key key) {
        long millis = register.ballot().equals(Ballot.NONE) ? 0 : shard.feedRetentionMillis(key);
        return millis == 0 ? 0 : Math.max(0, millis - ageMillis(shard));
    }

    /** A ballot as the change index has it. Stamps are in the order of their ballots. */
    static Stamp stampOf(Ballot ballot) {
        return new Stamp(ballot.epoch(), ballot.round(), ballot.runId());
    }

    long ageMillis(ShardContext shard) {
        return shard.environment().wallMillis() - storedMillis;
    }

    void writeTo(RegisterRows rows, Key key) {
        rows.put(
                key,
                encode(),
                !Key.isInternalBucket(key.bucket()) || Key.hasCollections(key.bucket()));
    }

    byte[] encode() {
        Output out = new Output(OVERHEAD_BYTES + register.state().valueBytes());
        out.u64(storedMillis);
        RegisterCodec.encode(out, register);
        return out.toBytes();
    }
}
