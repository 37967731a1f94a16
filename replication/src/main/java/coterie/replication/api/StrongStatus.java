package coterie.replication.api;

/**
 * What strong keys wait for at one node.
 *
 * @param waitingKeys keys with a request whose last round had too few replicas
 * @param unrepairedKeys keys that the last sweep found damaged or behind, and could not repair
 * @param learningPartitions partitions of which the node has yet to learn what was chosen
 * @param lostPartitions those among them of which too few replicas are left to learn from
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
