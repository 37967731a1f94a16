package coterie.replication.repair;

/**
 * The progress and findings of the scrub.
 *
 * @param passes the passes that all shards have completed since the process started
 * @param rows the rows that the current or last pass has read
 * @param corrupt how many of them failed their checksum, or were still unverified
 * @param unrepaired the corrupt rows, found by the scrub or by reads, that are not whole again
 * @param finishedAtMillis when the last pass ended on the shard that finished first, or 0
 * @param hasAllChecksums false while rows from before an upgrade or a restore lack their checksums
 */
public record ScrubStatus(
        boolean running,
        long passes,
        long rows,
        long corrupt,
        long unrepaired,
        long finishedAtMillis,
        boolean hasAllChecksums) {

    /** The status before the first pass. */
    public static final ScrubStatus NONE = new ScrubStatus(false, 0, 0, 0, 0, 0, true);

    /** Combines the statuses of two shards. */
    public ScrubStatus plus(ScrubStatus other) {
        return new ScrubStatus(
                running || other.running,
                Math.min(passes, other.passes),
                rows + other.rows,
                corrupt + other.corrupt,
                unrepaired + other.unrepaired,
                Math.min(finishedAtMillis, other.finishedAtMillis),
                hasAllChecksums && other.hasAllChecksums);
    }
}
