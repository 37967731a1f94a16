package coterie.storage.version;

/**
 * The identity under which a replica issues dots (write identifiers) for one key. It stays the same
 * until the record or its shard loses state.
 *
 * <p>An actor is the pair of the shard's <em>incarnation</em> and the counter of the record's first
 * dot. A recreated record, or a shard that may have lost commits, therefore continues as a new
 * actor. A version vector entry thus never covers writes that its actor has lost (Riak lost
 * acknowledged writes that way, riak_kv#679).
 *
 * @param incarnation the random 64-bit id of the shard, renewed whenever the shard may have lost a
 *     commit
 * @param firstCounter the counter of the first dot that this replica issued on the stored record,
 *     at least 1. The documentation calls it the actor's <em>birth</em>
 */
public record Actor(long incarnation, long firstCounter) implements Comparable<Actor> {

    public Actor {
        if (firstCounter < 1) {
            throw new IllegalArgumentException(
                    "the first counter must be at least 1, but is " + firstCounter);
        }
    }

    /**
     * Orders by unsigned incarnation, then by first counter. The order only makes encodings
     * canonical, and is not chronological.
     */
    @Override
    public int compareTo(Actor other) {
        int byIncarnation = Long.compareUnsigned(incarnation, other.incarnation);
        return byIncarnation != 0 ? byIncarnation : Long.compare(firstCounter, other.firstCounter);
    }

    /**
     * Written explicitly, because the JIT compiler does not inline a record's generated method this
     * deep in a request's call stack.
     */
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
