package coterie.storage.row;

import coterie.storage.merkle.TreeContribution;
import coterie.storage.version.Actor;
import coterie.storage.version.Siblings;
import org.jspecify.annotations.Nullable;

/**
 * The record that one replica stores for a key.
 *
 * @param siblings the values and context, which replicas exchange
 * @param replicaCount the largest N that any write of the key requested, 1 to 9, so that repair
 *     maintains that many copies
 * @param actor the actor under which this replica issues the record's next dot, or null if it has
 *     issued none; it is valid for one incarnation only and never leaves the replica
 * @param verified false for a record that replaced a corrupt one, until a merge has added
 *     everything that the other primaries have; until then it does not count for strict reads
 */
public record StoredRecord(
        Siblings siblings, int replicaCount, @Nullable Actor actor, boolean verified) {

    /** The largest N that a request may ask for. */
    public static final int MAX_REPLICA_COUNT = TreeContribution.MAX_REPLICA_COUNT;

    public StoredRecord {
        if (replicaCount < 1 || replicaCount > MAX_REPLICA_COUNT) {
            throw new IllegalArgumentException(
                    "replicaCount must be 1 to " + MAX_REPLICA_COUNT + ", but is " + replicaCount);
        }
    }

    /** Returns the part of the record that is sent to other replicas. */
    public ReplicatedRecord toReplicated() {
        return new ReplicatedRecord(siblings, replicaCount);
    }

    public StoredRecord withSiblings(Siblings newSiblings) {
        return new StoredRecord(newSiblings, replicaCount, actor, verified);
    }
}
