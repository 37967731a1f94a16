package coterie.cluster.gossip;

import java.util.Locale;

/**
 * The configuration of the failure detector.
 *
 * @param probeIntervalNanos the time between two probes of a healthy node
 * @param maxHealthScore the maximum number of intervals that an unhealthy node adds to its probe
 *     interval; 0 disables Lifeguard's local health
 * @param confirmations how many confirmations reduce a suspicion's timeout to the minimum; 0 always
 *     uses the minimum, as in SWIM without Lifeguard
 */
public record GossipSettings(long probeIntervalNanos, int maxHealthScore, int confirmations) {

    /** Lifeguard's limit for the local health score. A higher score is less healthy. */
    public static final int MAX_HEALTH_SCORE = 8;

    /**
     * Lifeguard's K: the number of confirmations that reduce a suspicion's timeout to the minimum.
     * A larger value only delays detection, even with a thousand nodes.
     */
    public static final int SUSPICION_CONFIRMATIONS = 2;

    /** A direct probe times out after the probe interval divided by this number. */
    static final int DIRECT_PROBE_TIMEOUT_DIVISOR = 2;

    /** The number of members that are asked to ping a target after a direct probe has timed out. */
    static final int INDIRECT_PROBE_RELAYS = 3;

    /**
     * The number of members that a node pings immediately when it starts or refutes a suspicion.
     */
    static final int ANNOUNCE_FANOUT = 3;

    /**
     * The base of the minimum suspicion timeout, in probe intervals. The timeout adds log10 of the
     * member count, because a refutation takes longer to spread in a larger cluster.
     */
    static final int SUSPICION_INTERVALS = 3;

    /** The ratio of the maximum suspicion timeout to the minimum. */
    static final int MAX_SUSPICION_MULTIPLIER = 4;

    /** SWIM's λ; see {@link #transmitLimit}. */
    static final int RETRANSMIT_MULTIPLIER = 3;

    /** The maximum total size of the rumours piggybacked on one message. */
    public static final int MAX_RUMOUR_BYTES = 1_024;

    /** The number of probe intervals between two full state reconciliations (push-pulls). */
    static final int PUSH_PULL_INTERVALS = 10;

    /**
     * @throws IllegalArgumentException if a number is negative, or the interval is not positive
     */
    public GossipSettings {
        if (probeIntervalNanos < 1 || maxHealthScore < 0 || confirmations < 0) {
            throw new IllegalArgumentException(
                    String.format(
                            Locale.ROOT,
                            "out of range: interval %d ns, max health score %d or confirmations %d",
                            probeIntervalNanos,
                            maxHealthScore,
                            confirmations));
        }
    }

    /** Returns the default settings, with all Lifeguard extensions enabled. */
    public static GossipSettings withProbeInterval(long probeIntervalNanos) {
        return new GossipSettings(probeIntervalNanos, MAX_HEALTH_SCORE, SUSPICION_CONFIRMATIONS);
    }

    /** Returns how many times each node transmits a rumour. */
    static int transmitLimit(int memberCount) {
        return RETRANSMIT_MULTIPLIER * (int) Math.ceil(Math.log(memberCount + 1.0));
    }
}
