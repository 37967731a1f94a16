package coterie.replication.repair;

import coterie.cluster.status.Losses;
import java.util.function.Predicate;

/**
 * The progress and findings of the scrub.
 *
 * @param passes the passes that all shards have completed since the process started
 * @param rows the rows that the current or last pass has read
 * @param corrupt how many of them failed their checksum, or were still unverified
 * @param unrepaired the corrupt rows, found by the scrub or by reads, that are not whole again
 * @param finishedAtMillis when the last pass ended on the shard that finished first, or 0
 * @param hasAllChecksums false while rows from before an upgrade or a restore lack their checksums
 * @param lost what no repair can restore; it does not count as unrepaired
 */
public record ScrubStatus(
        boolean running,
        long passes,
        long rows,
        long corrupt,
        long unrepaired,
        long finishedAtMillis,
        boolean hasAllChecksums,
        Losses lost) {

    /** The status before the first pass. */
    public static final ScrubStatus NONE = new ScrubStatus(false, 0, 0, 0, 0, 0, true, Losses.NONE);

    /** See {@link Losses#namingOnly}. */
    public ScrubStatus namingOnly(Predicate<String> buckets) {
        return new ScrubStatus(
                running,
                passes,
                rows,
                corrupt,
                unrepaired,
                finishedAtMillis,
                hasAllChecksums,
                lost.namingOnly(buckets));
    }

    /** Combines the statuses of two shards. */
    public ScrubStatus plus(ScrubStatus other) {
        return new ScrubStatus(
                running || other.running,
                Math.min(passes, other.passes),
                rows + other.rows,
                corrupt + other.corrupt,
                unrepaired + other.unrepaired,
                Math.min(finishedAtMillis, other.finishedAtMillis),
                hasAllChecksums && other.hasAllChecksums,
                lost.plus(other.lost));
    }
}
