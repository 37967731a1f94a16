package coterie.cluster.settings;

import coterie.storage.update.SiblingLimits;

/**
 * The configuration of a node's replication layer.
 *
 * @param siblingLimits the limits on one key's siblings
 * @param probeIntervalNanos the time between two gossip probes
 * @param maxRequestsInFlight the maximum number of client requests in flight per shard; more are
 *     shed
 * @param maxRecordMemoryBytes the maximum bytes of records that the requests of all shards hold;
 *     more are shed
 * @param hints the settings of hinted handoff
 * @param repair the settings of anti-entropy repair
 * @param backgroundBytesPerSecond each shard's budget for background work, or 0 to adapt it to
 *     client latency
 * @param ring the settings of ring leases and voters
 * @param readCheckPercent the share of reads that are compared with all primaries
 */
public record NodeSettings(
        SiblingLimits siblingLimits,
        long probeIntervalNanos,
        int maxRequestsInFlight,
        long maxRecordMemoryBytes,
        HintSettings hints,
        RepairSettings repair,
        long backgroundBytesPerSecond,
        RingSettings ring,
        int readCheckPercent) {

    private static final long DEFAULT_MAX_RECORD_MEMORY_BYTES = 256L << 20;

    /**
     * The defaults: at most 100 siblings and 10 MiB per key, one probe per second, and 4,096
     * requests in flight.
     */
    public static final NodeSettings DEFAULT =
            new NodeSettings(
                    new SiblingLimits(100, 10L << 20),
                    1_000_000_000L,
                    4_096,
                    HintSettings.DEFAULT,
                    RepairSettings.DEFAULT,
                    0);

    /** Uses the default memory limit and ring settings, and checks no reads. */
    public NodeSettings(
            SiblingLimits siblingLimits,
            long probeIntervalNanos,
            int maxRequestsInFlight,
            HintSettings hints,
            RepairSettings repair,
            long backgroundBytesPerSecond) {
        this(
                siblingLimits,
                probeIntervalNanos,
                maxRequestsInFlight,
                DEFAULT_MAX_RECORD_MEMORY_BYTES,
                hints,
                repair,
                backgroundBytesPerSecond,
                RingSettings.DEFAULT,
                0);
    }
}
