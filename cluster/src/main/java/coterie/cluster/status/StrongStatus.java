package coterie.cluster.status;

/**
 * Counts of the strong keys and partitions that are blocked or await repair on one node. The
 * component names are JSON fields of the HTTP API.
 *
 * @param waitingKeys keys with a request whose last Paxos round reached too few replicas
 * @param unrepairedKeys keys that the last repair sweep found corrupt or stale, and could not
 *     repair
 * @param learningPartitions partitions whose strong keys the node has yet to fetch from other
 *     replicas
 * @param lostPartitions those unfetched partitions that have too few replicas left to fetch from
 */
public record StrongStatus(
        int waitingKeys, int unrepairedKeys, int learningPartitions, int lostPartitions) {

    public static final StrongStatus NONE = new StrongStatus(0, 0, 0, 0);

    /** Adds the counts of two shards. */
    public StrongStatus plus(StrongStatus other) {
        return new StrongStatus(
                waitingKeys + other.waitingKeys,
                unrepairedKeys + other.unrepairedKeys,
                learningPartitions + other.learningPartitions,
                lostPartitions + other.lostPartitions);
    }
}
