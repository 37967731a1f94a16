package coterie.benchmarks.quorums;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The latency that is added to the loopback links between nodes.
 *
 * <p>The distributions are the fits of table 3 in Bailis, Venkataraman, Franklin, Hellerstein and
 * Stoica, "Probabilistically Bounded Staleness for Practical Partial Quorums" (PVLDB 5(8), 2012).
 * They are one-way latencies at LinkedIn and Yammer, for write messages (W in the paper) and for
 * all others (A, R and S). They already include disk time, and the real syncs here add to it.
 */
enum LatencyProfile {
    /** No added latency. */
    NONE,
    /** LinkedIn, with solid-state disks. */
    LNKD_SSD,
    /** LinkedIn, with spinning disks. */
    LNKD_DISK,
    /** Yammer, whose writes have a long tail. */
    YMMR,
    /** Each node is in its own data centre, which adds 75 ms to the latencies of LNKD-DISK. */
    WAN;

    private static final double WAN_MILLIS = 75;
    private static final ParetoExponentialDelay SSD =
            new ParetoExponentialDelay(.9122, .235, 10, 1.66, 0);
    private static final ParetoExponentialDelay DISK_WRITES =
            new ParetoExponentialDelay(.38, 1.05, 1.51, .183, 0);
    private static final ParetoExponentialDelay YAMMER_WRITES =
            new ParetoExponentialDelay(.939, 3, 3.35, .0028, 0);
    private static final ParetoExponentialDelay YAMMER_OTHERS =
            new ParetoExponentialDelay(.982, 1.5, 3.8, .0217, 0);

    /** The delays of messages that carry a write to a replica. */
    DelayDistribution writeDelays() {
        return switch (this) {
            case NONE -> DelayDistribution.NONE;
            case LNKD_SSD -> SSD;
            case LNKD_DISK -> DISK_WRITES;
            case YMMR -> YAMMER_WRITES;
            case WAN -> DISK_WRITES.plus(WAN_MILLIS);
        };
    }

    /** The delays of acknowledgements, read requests and read replies. */
    DelayDistribution otherDelays() {
        return switch (this) {
            case NONE -> DelayDistribution.NONE;
            case LNKD_SSD, LNKD_DISK -> SSD;
            case YMMR -> YAMMER_OTHERS;
            case WAN -> SSD.plus(WAN_MILLIS);
        };
    }

    /** The profile's name in the paper. */
    String label() {
        return this == NONE ? "none" : name().replace('_', '-');
    }

    /**
     * Returns the profile with this label, ignoring case.
     *
     * @throws IllegalArgumentException if there is none
     */
    static LatencyProfile fromLabel(String label) {
        return Arrays.stream(values())
                .filter(profile -> profile.label().equalsIgnoreCase(label))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                "'"
                                        + label
                                        + "' is not one of "
                                        + Arrays.stream(values())
                                                .map(LatencyProfile::label)
                                                .map(name -> name.toLowerCase(Locale.ROOT))
                                                .collect(Collectors.joining(", "))));
    }
}
