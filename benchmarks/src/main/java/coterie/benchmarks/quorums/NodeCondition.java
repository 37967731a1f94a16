package coterie.benchmarks.quorums;

/** The fault, if any, of the cluster's last node. */
public enum NodeCondition {
    /** The node is healthy. The command line and the reports call this "quiet". */
    QUIET,
    /** Messages to the node are delayed by 10 ms, so all its replies are 10 ms late. */
    SLOW,
    /** The node was killed, and the other nodes have detected that. */
    DEAD;

    /** The extra delay of messages to a slow node. */
    static final long SLOW_NANOS = 10_000_000;
}
