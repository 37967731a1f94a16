package coterie.storage.scan;

import coterie.storage.binary.MalformedException;
import java.util.EnumSet;
import java.util.List;

/** The tables in which a shard stores its data. */
public enum ShardTable {
    /**
     * The records that this node stores as a replica, keyed by (partition, key hash, bucket, key).
     */
    RECORDS(0, "records"),
    /** An index of the records for listings, keyed by (partition, bucket, key). */
    LISTING(1, "listing"),
    /** Hints for other nodes, keyed by (target, key hash, bucket, key). */
    HINTS(2, "hints"),
    /** Each hint's key, creation time and size, keyed by (target, order number). */
    HINT_ORDER(3, "hint-order"),
    /**
     * The records with tombstones to purge or context entries to prune, and the commit that indexed
     * each, keyed by record key.
     */
    TOMBSTONES(4, "tombstones"),
    /**
     * Pending repairs, each mapped to the last commit that recorded it. The stored name, "owed", is
     * part of the disk format.
     */
    PENDING_REPAIRS(5, "owed"),
    /** The shard's own state, such as its incarnation and commit number. */
    SHARD(6, "shard"),
    /** The Merkle trees at the last checkpoint or clean shutdown, keyed by partition. */
    TREES(7, "trees"),
    /**
     * The registers of strong keys, keyed by record key, and one row of state for each partition.
     * The disk format calls these rows "cells".
     */
    REGISTERS(8, "cells"),
    /** An index of strong keys for listings, keyed by (partition, bucket, key). */
    REGISTER_LISTING(9, "cell-listing"),
    /**
     * The records and registers that have an expiring value, keyed by (kind, expiry time, record
     * key).
     */
    EXPIRIES(10, "expiries"),
    /** The keys of buckets with a feed, in the order of their last change. */
    CHANGES(11, "changes"),
    /**
     * The partial totals of a map's counters that this replica considers safe to fold (sum into
     * one), keyed by record key.
     */
    FOLDS(12, "folds"),
    /** The checksums of the rows of all other tables, in blocks of consecutive rows. */
    CHECKSUMS(13, "checksums");

    /** The tables whose rows have an entry in {@link #CHECKSUMS}. */
    public static final List<ShardTable> CHECKSUMMED =
            List.copyOf(EnumSet.complementOf(EnumSet.of(CHECKSUMS)));

    /** The tables that a shard maintains in addition to its records. */
    public static final List<ShardTable> SIDE_TABLES =
            List.of(
                    HINTS,
                    HINT_ORDER,
                    TOMBSTONES,
                    PENDING_REPAIRS,
                    REGISTERS,
                    REGISTER_LISTING,
                    EXPIRIES,
                    CHANGES,
                    FOLDS);

    private static final List<ShardTable> ALL = List.of(values());

    private final int number;
    private final String tableName;

    ShardTable(int number, String tableName) {
        this.number = number;
        this.tableName = tableName;
    }

    /** Identifies the table in the commit log. */
    public int number() {
        return number;
    }

    /**
     * Returns the table that a number in the commit log refers to.
     *
     * @throws MalformedException if the number is unknown, or its table is never logged
     */
    public static ShardTable fromLogNumber(int number) throws MalformedException {

        if (number >= CHECKSUMS.number || number == SHARD.number || number == TREES.number) {
            throw new MalformedException("log row refers to unknown table " + number);
        }
        return ALL.get(number);
    }

    /** The table's name in LMDB. */
    public String tableName() {
        return tableName;
    }
}
