package coterie.storage.version;

/**
 * The issuer of dots in a version vector: one stored record on one shard, for as long as neither
 * loses state.
 *
 * <p>An actor is the pair of the shard's <em>incarnation</em> and the record's <em>birth</em>. A
 * recreated record, or a shard that may have lost commits, therefore continues as a new actor. A
 * version vector entry thus never covers dots that its actor no longer knows (Riak lost
 * acknowledged writes that way, riak_kv#679).
 *
 * @param incarnation the random 64-bit id of the shard, renewed whenever the shard may have lost a
 *     commit
 * @param firstCounter the counter of the first dot that this replica issued on the stored record,
 *     at least 1
 */
public record Actor(long incarnation, long firstCounter) implements Comparable<Actor> {

    public Actor {
        if (firstCounter < 1) {
            throw new IllegalArgumentException("birth must be at least 1, but is " + firstCounter);
        }
    }

    /**
     * Orders by unsigned incarnation, then by birth: an order for canonical forms, without a
     * meaning in time.
     */
    @Override
    public int compareTo(Actor other) {
        int byIncarnation = Long.compareUnsigned(incarnation, other.incarnation);
        return byIncarnation != 0 ? byIncarnation : Long.compare(firstCounter, other.firstCounter);
    }

    /** By hand, since the compiler does not inline what a record generates so deep in a request. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Actor that
                && incarnation == that.incarnation
                && firstCounter == that.firstCounter;
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(incarnation) + Long.hashCode(firstCounter);
    }
}
