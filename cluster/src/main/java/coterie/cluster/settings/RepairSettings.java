package coterie.cluster.settings;

/**
 * The configuration of anti-entropy repair and tombstone purging.
 *
 * @param enabled whether periodic rounds run; pending repairs run regardless
 * @param intervalMillis the time between the starts of two rounds
 * @param tombstoneMinAgeMillis the minimum time for which a record with only tombstones is kept
 *     after it was stored here, by this node's wall clock
 */
public record RepairSettings(boolean enabled, long intervalMillis, long tombstoneMinAgeMillis) {

    /** A round every ten minutes; tombstones stay for four hours. */
    public static final RepairSettings DEFAULT =
            new RepairSettings(true, 10 * 60_000L, 4 * 3_600_000L);

    /**
     * @throws IllegalArgumentException if a duration is below 1 ms
     */
    public RepairSettings {
        if (intervalMillis < 1 || tombstoneMinAgeMillis < 1) {
            throw new IllegalArgumentException(
                    "repair interval "
                            + intervalMillis
                            + " ms, minimum tombstone age "
                            + tombstoneMinAgeMillis
                            + " ms: both must be at least 1");
        }
    }
}
