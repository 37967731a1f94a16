package coterie.replication.strong;

import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.Receipts;
import coterie.replication.strong.register.Register;
import coterie.replication.strong.register.Register.Knowledge;
import coterie.replication.strong.register.RegisterCodec;
import coterie.ring.Key;
import coterie.storage.Cell;
import coterie.storage.Cells;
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
record RegisterCell(long storedMillis, Register register) {

    /**
     * For so long a write that is sent again under its id finds its receipt, and a transaction its
     * record.
     */
    static final long RECEIPT_MILLIS = 10 * 60_000L;

    /** For so long a tombstone or a promise stays, since its round may still be in progress. */
    private static final long ROUND_MILLIS = 1_000;

    /** About what a cell takes beside its value. */
    static final int OVERHEAD_BYTES = 256;

    /** Null where there is nothing, or nothing can be read. */
    static @Nullable RegisterCell of(Cell cell) {
        if (!(cell instanceof Cell.Holds(byte[] content))) {
            return null;
        }
        try {
            Input in = new Input(content);
            return new RegisterCell(in.u64(), RegisterCodec.decodeRegister(in));
        } catch (MalformedException e) {
            throw new IllegalStateException("a sound cell that makes no sense", e);
        }
    }

    /** Null also where the cell was damaged, and its replica has not voted since. */
    static @Nullable RegisterCell ifIntact(Cell cell, PartitionState partition) {
        RegisterCell found = of(cell);
        boolean isDamaged =
                found != null
                        && found.isOf(partition)
                        && found.register.knowledge() == Knowledge.DAMAGED;
        return isDamaged ? null : found;
    }

    /** False for what is left from an earlier time in which the node held the partition. */
    boolean isOf(PartitionState partition) {
        return register.since() == partition.since();
    }

    /** Whether it has been left alone for so long that no request will miss it. */
    boolean isOld(ShardContext shard) {
        return isAnswer()
                ? Math.min(ageMillis(shard), shard.clock().steadyMillis()) >= RECEIPT_MILLIS
                : ageMillis(shard) >= ROUND_MILLIS;
    }

    /** Of one that may be forgotten: whether it holds a receipt or a transaction's record. */
    boolean isAnswer() {
        return register.state().isPresent() || !register.state().receipts().equals(Receipts.NONE);
    }

    /** Of a tombstone: how much longer its bucket's feed needs it, or 0. */
    long retainedMillis(ShardContext shard, Key key) {
        long millis = register.ballot().equals(Ballot.NONE) ? 0 : shard.feedRetentionMillis(key);
        return millis == 0 ? 0 : Math.max(0, millis - ageMillis(shard));
    }

    /** A ballot as the change index has it. Stamps are in the order of their ballots. */
    static Stamp stampOf(Ballot ballot) {
        return new Stamp(ballot.epoch(), ballot.round(), ballot.life());
    }

    long ageMillis(ShardContext shard) {
        return shard.environment().wallMillis() - storedMillis;
    }

    void putTo(Cells cells, Key key) {
        cells.put(
                key, encoded(), !Key.isOwnBucket(key.bucket()) || Key.hasCollections(key.bucket()));
    }

    byte[] encoded() {
        Output out = new Output(OVERHEAD_BYTES + register.state().valueBytes());
        out.u64(storedMillis);
        RegisterCodec.encode(out, register);
        return out.toBytes();
    }
}
