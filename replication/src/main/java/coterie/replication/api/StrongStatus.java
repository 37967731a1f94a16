package coterie.replication.api;

/**
 * Counts of the strong keys and partitions that are blocked or await repair on one node.
 *
 * @param waitingKeys keys with a request whose last round had too few replicas
 * @param unrepairedKeys keys that the last sweep found corrupt or stale, and could not repair
 * @param learningPartitions partitions whose chosen values the node has yet to fetch
 * @param lostPartitions those among them with too few replicas left to fetch from
 */
public record StrongStatus(
        int waitingKeys, int unrepairedKeys, int learningPartitions, int lostPartitions) {

    /** Nothing waits. */
    public static final StrongStatus NONE = new StrongStatus(0, 0, 0, 0);

    /** Of two shards together. */
    public StrongStatus plus(StrongStatus other) {
        return new StrongStatus(
                waitingKeys + other.waitingKeys,
                unrepairedKeys + other.unrepairedKeys,
                learningPartitions + other.learningPartitions,
                lostPartitions + other.lostPartitions);
    }
}
