package coterie.console;

/**
 * The members of a region, and how far replication to them lags.
 *
 * @param oldestHintSeconds the age of the oldest hint for a member, or 0
 * @param oldestRepairSeconds the time since the least recent anti-entropy repair with a member, or
 *     0
 * @param neverRepaired the pairs of partition and member that have had no such repair since startup
 */
public record RegionStatus(
        String name,
        int members,
        int reachable,
        int voters,
        long oldestHintSeconds,
        long oldestRepairSeconds,
        long neverRepaired) {

    /** Combines two nodes' views of the region. */
    RegionStatus withLagsOf(RegionStatus other) {
        return new RegionStatus(
                name,
                members,
                reachable,
                voters,
                Math.max(oldestHintSeconds, other.oldestHintSeconds),
                Math.max(oldestRepairSeconds, other.oldestRepairSeconds),
                neverRepaired + other.neverRepaired);
    }
}
