package coterie.replication.membership.gossip;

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

    /** Lifeguard's limit of the local health. */
    public static final int MAX_HEALTH_SCORE = 8;

    /** Lifeguard's K. With more, a thousand nodes wait for the last accuser only. */
    public static final int SUSPICION_CONFIRMATIONS = 2;

    /** The share of an interval that a direct probe has for itself: a half. */
    static final int DIRECT_PROBE_TIMEOUT_DIVISOR = 2;

    /** How many others are asked to probe a member that did not answer. */
    static final int INDIRECT_PROBE_RELAYS = 3;

    /** How many others a node tells at once that what is said of it is not true. */
    static final int ANNOUNCE_FANOUT = 3;

    /**
     * The shortest time-out of a suspicion, in probe intervals; one more for each power of ten of
     * members, since a refutation then takes longer to get round.
     */
    static final int SUSPICION_INTERVALS = 3;

    /** How many times as long the longest time-out of a suspicion is. */
    static final int MAX_SUSPICION_MULTIPLIER = 4;

    /** How often a rumour is told, for each power of e of members: λ. */
    static final int RETRANSMIT_MULTIPLIER = 3;

    /** The most bytes that rumours take in a message. */
    public static final int MAX_RUMOUR_BYTES = 1_024;

    /** Probe intervals between two push-pulls. */
    static final int PUSH_PULL_INTERVALS = 10;

    /**
     * @throws IllegalArgumentException where a number is negative, or the interval not positive
     */
    public GossipSettings {
        if (probeIntervalNanos < 1 || maxHealthScore < 0 || confirmations < 0) {
            throw new IllegalArgumentException(
                    String.format(
                            Locale.ROOT,
                            "a probe every %d ns, health to %d, %d confirmations",
                            probeIntervalNanos,
                            maxHealthScore,
                            confirmations));
        }
    }

    /** All of Lifeguard's corrections, with so many nanoseconds between two probes. */
    public static GossipSettings withProbeInterval(long probeIntervalNanos) {
        return new GossipSettings(probeIntervalNanos, MAX_HEALTH_SCORE, SUSPICION_CONFIRMATIONS);
    }

    /** How often each node of a cluster tells a rumour. */
    static int transmitLimit(int memberCount) {
        return RETRANSMIT_MULTIPLIER * (int) Math.ceil(Math.log(memberCount + 1.0));
    }
}
