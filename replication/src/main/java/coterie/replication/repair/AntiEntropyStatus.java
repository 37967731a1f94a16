package coterie.replication.repair;

/**
 * The progress of this node's current or latest anti-entropy round. An exchange is one {@link
 * RepairSession}.
 *
 * @param round the number of the last round that began, 0 before the first one
 * @param running whether the round is in progress
 * @param exchangesDone the round's finished sessions, successful or not
 * @param exchangesTotal all sessions of the round
 * @param keysRepaired keys that have been repaired since the round began
 * @param falseRepairs keys that seemed to differ since then, but were equal
 */
public record AntiEntropyStatus(
        int round,
        boolean running,
        int exchangesDone,
        int exchangesTotal,
        long keysRepaired,
        long falseRepairs) {

    /** The status before the first round. */
    public static final AntiEntropyStatus NONE = new AntiEntropyStatus(0, false, 0, 0, 0, 0);

    /** Combines the statuses of two shards. */
    public AntiEntropyStatus plus(AntiEntropyStatus other) {
        return new AntiEntropyStatus(
                Math.max(round, other.round),
                running || other.running || round != other.round,
                exchangesDone + other.exchangesDone,
                exchangesTotal + other.exchangesTotal,
                keysRepaired + other.keysRepaired,
                falseRepairs + other.falseRepairs);
    }
}
