package coterie.cluster.settings;

/**
 * The configuration of hinted handoff. The size limit for hints is a storage setting.
 *
 * @param enabled whether the node stores hints; without them there are no fallbacks
 * @param maxAgeMillis the age at which a hint is dropped if it never counted towards W, and
 *     otherwise is offered to other primaries; measured by this node's wall clock from the hint's
 *     first write
 */
public record HintSettings(boolean enabled, long maxAgeMillis) {

    /** Hints are kept for three hours. */
    public static final HintSettings DEFAULT = new HintSettings(true, 3 * 3_600_000L);

    public HintSettings {
        if (maxAgeMillis < 1) {
            throw new IllegalArgumentException("maxAgeMillis must be positive: " + maxAgeMillis);
        }
    }
}
