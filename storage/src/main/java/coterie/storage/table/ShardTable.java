package coterie.storage.table;

import coterie.storage.binary.MalformedException;
import java.util.List;

/** The tables in which a shard stores its data. */
public enum ShardTable {
    /** By (partition, key hash, bucket, key), what this node holds as a replica. */
    RECORDS(0, "records"),
    /** The keys of the records by (partition, bucket, key), for listings. */
    LISTING(1, "listing"),
    /** By (target, key hash, bucket, key), the hint. */
    HINTS(2, "hints"),
    /** By (target, order number), where the hint stands, since when, and what it weighs. */
    HINT_ORDER(3, "hint-order"),
    /**
     * By record key, what of the record is to be forgotten one day, and which commit stored that.
     */
    TOMBSTONES(4, "tombstones"),
    /** By what is owed, which commit noted it last. */
    PENDING_REPAIRS(5, "owed"),
    /** What the shard knows of itself, in a single row. */
    SHARD(6, "shard"),
    /** By partition, the Merkle trees at the last checkpoint or clean shutdown. */
    TREES(7, "trees"),
    /** By partition that partition's own cell, and by record key the cell under the key. */
    REGISTERS(8, "cells"),
    /** The keys of listed cells by (partition, bucket, key). */
    REGISTER_LISTING(9, "cell-listing"),
    /** The records and cells that have a value to free, by (kind, expiry time, record key). */
    EXPIRIES(10, "expiries"),
    /** The keys of buckets with a feed, in the order of their last change. */
    CHANGES(11, "changes"),
    /** By record key, the totals of a map that this replica has listed for folding. */
    FOLDS(12, "folds");

    /** Those that hold what a shard keeps beside its records. */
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

    private final int number;
    private final String tableName;

    ShardTable(int number, String tableName) {
        this.number = number;
        this.tableName = tableName;
    }

    /** Its number in a log. */
    public int number() {
        return number;
    }

    /**
     * The one of which a log may have rows under a number.
     *
     * @throws MalformedException if there is none
     */
    public static ShardTable fromLogNumber(int number) throws MalformedException {
        ShardTable[] tables = values();
        if (number >= tables.length || tables[number] == SHARD || tables[number] == TREES) {
            throw new MalformedException("a row of the unknown table " + number);
        }
        return tables[number];
    }

    /** Its name on disk. */
    public String tableName() {
        return tableName;
    }
}
