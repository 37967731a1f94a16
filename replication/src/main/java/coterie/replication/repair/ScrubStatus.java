package coterie.replication.repair;

/**
 * The scrub's counters since the process started.
 *
 * @param passes the passes that all shards have completed
 * @param records how many records were read in all
 * @param corrupt how many of them failed their checksum, or were still unverified
 */
public record ScrubStatus(long passes, long records, long corrupt) {

    /** The status before the first pass. */
    public static final ScrubStatus NONE = new ScrubStatus(0, 0, 0);

    /** Combines the statuses of two shards. */
    public ScrubStatus plus(ScrubStatus other) {
        return new ScrubStatus(
                Math.min(passes, other.passes), records + other.records, corrupt + other.corrupt);
    }
}
