package coterie.features.strong.replica;

import coterie.cluster.environment.RetentionClock;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.Receipts;
import coterie.cluster.register.Register;
import coterie.cluster.register.Register.VoteIntegrity;
import coterie.cluster.register.RegisterCodec;
import coterie.cluster.register.RegisterState;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.RegisterRows;
import coterie.storage.row.Stamp;
import coterie.storage.version.CompressedBlock;
import org.jspecify.annotations.Nullable;

/**
 * The content of the storage row that holds a strong key's register.
 *
 * <p>The encoding is the time as a u64, then the register as {@link RegisterCodec} writes it.
 *
 * @param storedMillis when it last changed, by this node's wall clock
 */
public record StoredRegister(long storedMillis, Register register) {

    /**
     * How long a tombstone or a promise is kept at least, because its round may still be in
     * progress.
     */
    private static final long MIN_RETENTION_MILLIS = 1_000;

    /** The approximate size of a row, excluding its value. */
    public static final int OVERHEAD_BYTES = 256;

    /** Returns null if the row is missing or corrupt. */
    public static @Nullable StoredRegister decode(RegisterRow row) {
        if (!(row instanceof RegisterRow.Present(byte[] content))) {
            return null;
        }
        try {
            Input in = new Input(content);
            return new StoredRegister(in.u64(), RegisterCodec.decodeRegister(in));
        } catch (CompressedBlock.CorruptException _) {
            return null;
        } catch (MalformedException e) {
            throw undecodable(e);
        }
    }

    /** Returns null if the register has a value, without the cost of decoding that value. */
    static @Nullable StoredRegister decodeIfWithoutValue(RegisterRow.Present row) {
        try {
            Input in = new Input(row.content());
            in.skip(Long.BYTES);
            return RegisterCodec.registerHasValue(in) ? null : decode(row);
        } catch (MalformedException e) {
            throw undecodable(e);
        }
    }

    /** Returns the size that the row would have if its value were not compressed. */
    static long uncompressedBytes(RegisterRow.Present row) {
        try {
            Input in = new Input(row.content());
            in.skip(Long.BYTES);
            return row.sizeBytes()
                    + (RegisterCodec.skipToValue(in) ? VersionCodec.savedBytes(in) : 0);
        } catch (MalformedException e) {
            throw undecodable(e);
        }
    }

    private static IllegalStateException undecodable(MalformedException cause) {
        return new IllegalStateException(
                "register row has a valid checksum but cannot be decoded", cause);
    }

    /**
     * Like {@link #decode}, but also returns null if the row was corrupt earlier and the replica
     * has not voted since.
     */
    public static @Nullable StoredRegister decodeIfIntact(
            RegisterRow row, PartitionState partition) {
        StoredRegister stored = decode(row);
        boolean isCorrupt =
                stored != null
                        && stored.isCurrentIn(partition)
                        && stored.register.voteIntegrity() == VoteIntegrity.CORRUPT;
        return isCorrupt ? null : stored;
    }

    /**
     * Returns false for a register left over from an earlier period in which this node replicated
     * the partition.
     */
    public boolean isCurrentIn(PartitionState partition) {
        return register.sinceEpoch() == partition.sinceEpoch();
    }

    /** Whether the register has been unchanged for so long that no request can still need it. */
    public boolean isOldEnoughToPurge(ShardContext shard) {
        return holdsRequestResult()
                ? shard.clock().hasRetentionPassed(storedMillis)
                : ageMillis(shard) >= MIN_RETENTION_MILLIS;
    }

    /** Whether the register, which must be purgeable, holds a receipt or a transaction record. */
    public boolean holdsRequestResult() {
        return holdsRequestResult(register.state());
    }

    private static boolean holdsRequestResult(RegisterState state) {
        return state.isPresent() || !state.receipts().equals(Receipts.NONE);
    }

    /** How long a purgeable state is kept, for retries and for the bucket's change feed. */
    public static long retentionMillis(ShardContext shard, Key key, RegisterState state) {
        return Math.max(
                shard.feedRetentionMillis(key),
                holdsRequestResult(state) ? RetentionClock.RETENTION_MILLIS : MIN_RETENTION_MILLIS);
    }

    /** How much longer the bucket's change feed needs this tombstone, or 0. */
    public long remainingRetentionMillis(ShardContext shard, Key key) {
        long millis = register.ballot().equals(Ballot.NONE) ? 0 : shard.feedRetentionMillis(key);
        return millis == 0 ? 0 : Math.max(0, millis - ageMillis(shard));
    }

    /**
     * Converts a ballot to a stamp for the change index. Stamps sort in the same order as their
     * ballots.
     */
    public static Stamp stampOf(Ballot ballot) {
        return new Stamp(ballot.epoch(), ballot.round(), ballot.runId());
    }

    public long ageMillis(ShardContext shard) {
        return shard.environment().wallMillis() - storedMillis;
    }

    public void writeTo(RegisterRows rows, Key key) {
        rows.put(
                key,
                encode(),
                !Key.isInternalBucket(key.bucket()) || Key.hasCollections(key.bucket()));
    }

    byte[] encode() {
        Output out = new Output(OVERHEAD_BYTES + register.state().storedBytes());
        out.u64(storedMillis);
        RegisterCodec.encode(out, register);
        return out.toBytes();
    }
}
