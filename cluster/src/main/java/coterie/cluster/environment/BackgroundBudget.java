package coterie.cluster.environment;

import coterie.ring.Key;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;

/**
 * An adaptive rate limit, in bytes per second, on one shard's background work: hint delivery,
 * anti-entropy repair, tree rebuilds and scrubbing.
 *
 * <p>It is a token bucket whose rate is adjusted each second. Without clients it is practically
 * unlimited. With clients it is halved if their latency has risen, and otherwise grows while work
 * is waiting (as in Chiu and Jain, 1989).
 *
 * <p>Latency alone could starve repair. So while records wait to be written, the rate stays above
 * the cost of the clients' own writes, and a backlog shrinks faster than it has grown.
 *
 * <p>A caller may overdraw the bucket once, and is told how long to wait before it continues. So no
 * unit of work is too large for the bucket.
 */
public final class BackgroundBudget {

    /** The minimum rate of a whole node, which is divided among its shards. */
    static final long NODE_FLOOR_BYTES_PER_SECOND = 4L << 20;

    /** At this rate of client requests, a shard is assumed to have no spare CPU time. */
    static final int BUSY_REQUESTS_PER_SECOND = 500;

    /**
     * The fixed cost of a write, expressed as the number of bytes that take equally long to read.
     */
    static final long WRITE_OVERHEAD_BYTES = 12L << 10;

    /**
     * The fixed cost of a record in a bulk transfer. It is lower because adjacent records share
     * LMDB pages.
     */
    static final long TRANSFER_OVERHEAD_BYTES = 2L << 10;

    /** The maximum rate of one shard. */
    static final long CEILING_BYTES_PER_SECOND = 4L << 30;

    /**
     * The ceiling of a shard that serves only other nodes, and so cannot see the clients' latency.
     */
    static final long REPLICA_CEILING_BYTES_PER_SECOND = 128L << 20;

    /** The minimum rate during a backlog, as a multiple of the clients' write rate. */
    static final double CATCH_UP_FACTOR = 1.25;

    /**
     * The base rate as a multiple of the floor. It is the initial rate, and the minimum during a
     * backlog.
     */
    static final int BASE_RATE_MULTIPLIER = 4;

    static final double GROWTH_FACTOR = 1.25;

    /**
     * Throttled writes wait at least this long, so that they are batched into fewer messages,
     * wake-ups and syncs.
     */
    static final long MIN_WAIT_NANOS = 20_000_000L;

    /**
     * The bucket's capacity with an adaptive rate. It is small because bursts increase client
     * latency.
     */
    private static final double BURST_SECONDS = 0.1;

    private static final long PAGES_PER_SECOND = 64;
    private static final long MAX_PAGE_BYTES = 1L << 20;

    /**
     * Limits a transfer page's size, so that its throttling delay ends before the receiver times
     * out.
     */
    private static final long TRANSFER_PAGES_PER_SECOND = 4;

    /**
     * Pages are smaller on a busy shard, because client requests queue behind them on both event
     * loops and on the connection.
     */
    private static final long BUSY_TRANSFER_PAGE_BYTES = 128L << 10;

    /** The approximate cost of reading a record, in addition to its values. */
    private static final long READ_OVERHEAD_BYTES = 128;

    private static final long SECOND_NANOS = 1_000_000_000L;

    private final Environment environment;
    private final boolean hasFixedRate;
    private final long floorBytesPerSecond;
    private final ClientLatency latency = new ClientLatency();
    private boolean isShardBusy;

    // This counter and the following fields cover the time since the last rate adjustment.
    private int requests;
    private boolean hasServedPeer;
    private long clientWriteBytes;
    private long coordinatedBytes;
    private long spentBytes;
    private boolean hasWaited;
    private boolean hasBacklog;
    private boolean hasSentHints;

    private volatile double bytesPerSecond;
    private double tokens;
    private long lastRefillNanos;
    private long lastAdjustmentNanos;

    /**
     * @param fixedBytesPerSecond the rate, or 0 to adapt it to client latency
     * @param shardCount the number of shards that share the node's minimum rate
     */
    public BackgroundBudget(Environment environment, long fixedBytesPerSecond, int shardCount) {
        this.environment = environment;
        this.hasFixedRate = fixedBytesPerSecond > 0;
        this.floorBytesPerSecond = NODE_FLOOR_BYTES_PER_SECOND / shardCount;
        this.bytesPerSecond =
                hasFixedRate ? fixedBytesPerSecond : BASE_RATE_MULTIPLIER * floorBytesPerSecond;
        this.lastRefillNanos = environment.nanos();
        this.lastAdjustmentNanos = lastRefillNanos;
    }

    public void recordClientLatency(long nanos) {
        latency.add(nanos);
        requests++;
        adjustRateIfDue();
    }

    /** Records a client write that this shard stores. */
    public void recordClientWrite(long bytes) {
        clientWriteBytes += bytes + WRITE_OVERHEAD_BYTES;
    }

    /** Records a client write that this shard both coordinates and stores. */
    public void recordCoordinatedWrite(long bytes) {
        recordClientWrite(bytes);
        coordinatedBytes += bytes + WRITE_OVERHEAD_BYTES;
    }

    /** Records that this shard served another node's read or strong key request. */
    public void recordPeerRequest() {
        hasServedPeer = true;
    }

    /**
     * Returns the cost of sending or storing a page of records, and records that there is a
     * backlog.
     */
    public long transferCostBytes(int records, long bytes) {
        hasBacklog |= records > 0;
        return hasFixedRate ? bytes : bytes + records * TRANSFER_OVERHEAD_BYTES;
    }

    /**
     * Charges one background write. With a fixed rate, no overhead is added to its size.
     *
     * @return the delay, as for {@link #spend}
     */
    public long spendOnWrite(long bytes) {
        hasBacklog = true;
        return chargeWrite(bytes);
    }

    /**
     * Like {@link #spendOnWrite}, for sending a hint. The hints for a node are spread over the
     * other nodes, so each sender has to outpace only the writes that it coordinates, not all that
     * it stores.
     */
    public long spendOnHint(long bytes) {
        hasSentHints = true;
        return chargeWrite(bytes);
    }

    private long chargeWrite(long bytes) {
        long waitNanos = spend(hasFixedRate ? bytes : bytes + WRITE_OVERHEAD_BYTES);
        return waitNanos == 0 ? 0 : Math.max(MIN_WAIT_NANOS, waitNanos);
    }

    /**
     * Takes tokens from the bucket, which may go into debt.
     *
     * @return the nanoseconds to wait before further background work, or 0
     */
    public long spend(long bytes) {
        adjustRateIfDue();
        long now = environment.nanos();
        tokens =
                Math.min(
                        hasFixedRate ? bytesPerSecond : bytesPerSecond * BURST_SECONDS,
                        tokens + bytesPerSecond * (now - lastRefillNanos) / SECOND_NANOS);
        lastRefillNanos = now;
        tokens -= bytes;
        spentBytes += bytes;
        hasWaited |= tokens < 0;
        return tokens >= 0 ? 0 : (long) (-tokens / bytesPerSecond * SECOND_NANOS);
    }

    /**
     * Charges work for a requester that would time out and retry after a long delay. Waives the
     * part of the charge that would take longer than {@code maxWaitNanos} to repay.
     *
     * @return the delay, as for {@link #spend}, but at most {@code maxWaitNanos}
     */
    public long spendWithMaxWait(long bytes, long maxWaitNanos) {
        long waitNanos = spend(bytes);
        double excess = (double) (waitNanos - maxWaitNanos) / SECOND_NANOS * bytesPerSecond;
        tokens += Math.clamp(excess, 0, (double) bytes);
        return Math.min(waitNanos, maxWaitNanos);
    }

    /**
     * The page size limit for concurrent scans. It is a small part of the rate, because each page
     * is delayed by the cost of all earlier pages.
     */
    public long maxScanPageBytes() {
        return Math.clamp((long) bytesPerSecond / PAGES_PER_SECOND, 1, MAX_PAGE_BYTES);
    }

    /** The size limit of a page of records for a new or empty replica. */
    public long maxTransferPageBytes(boolean isDistant) {
        long affordable = (long) bytesPerSecond / TRANSFER_PAGES_PER_SECOND;
        // A busy shard uses small pages, with two exceptions. With a fixed rate, they would keep a
        // slow link below that rate, and to another region they would limit any rate.
        return isShardBusy && !hasFixedRate && !isDistant
                ? Math.min(affordable, BUSY_TRANSFER_PAGE_BYTES)
                : affordable;
    }

    /** Returns the cost of reading a page of records. */
    public static long readCostBytes(Page<Scan.Entry, Key> page) {
        long bytes = 0;
        for (Scan.Entry entry : page.entries()) {
            bytes += READ_OVERHEAD_BYTES + entry.lookup().siblings().sizeBytes();
        }
        return bytes;
    }

    /** Whether the recent rate of client requests left the shard no spare CPU time. */
    public boolean isShardBusy() {
        adjustRateIfDue();
        return isShardBusy;
    }

    /** The current rate. Thread-safe. */
    public long bytesPerSecond() {
        return (long) bytesPerSecond;
    }

    private void adjustRateIfDue() {
        long now = environment.nanos();
        long elapsedNanos = now - lastAdjustmentNanos;
        if (elapsedNanos < SECOND_NANOS) {
            return;
        }
        lastAdjustmentNanos = now;
        double seconds = (double) elapsedNanos / SECOND_NANOS;
        isShardBusy = requests / seconds >= BUSY_REQUESTS_PER_SECOND;
        if (!hasFixedRate) {
            bytesPerSecond = Math.min(CEILING_BYTES_PER_SECOND, nextRate(seconds));
        }
        requests = 0;
        clientWriteBytes = 0;
        coordinatedBytes = 0;
        hasServedPeer = false;
        spentBytes = 0;
        hasWaited = false;
        hasBacklog = false;
        hasSentHints = false;
    }

    private double nextRate(double seconds) {
        if (requests == 0 && clientWriteBytes == 0 && !hasServedPeer) {
            return CEILING_BYTES_PER_SECOND;
        }
        double baseRate = BASE_RATE_MULTIPLIER * floorBytesPerSecond;
        double spentRate = spentBytes / seconds;
        // Latency shows only the effect of the rate actually used, so an unused allowance is not
        // the basis for growth.
        double usedRate = hasWaited ? bytesPerSecond : Math.min(bytesPerSecond, spentRate);
        boolean isCatchingUp = hasBacklog || hasSentHints;
        double targetRate =
                latency.hasRisen(spentRate <= baseRate, isCatchingUp)
                        ? usedRate / 2
                        : Math.max(baseRate, usedRate * GROWTH_FACTOR);
        long competingWriteBytes = hasBacklog ? clientWriteBytes : coordinatedBytes;
        double minRate =
                isCatchingUp
                        ? Math.max(baseRate, CATCH_UP_FACTOR * competingWriteBytes / seconds)
                        : floorBytesPerSecond;
        return Math.max(
                minRate,
                requests == 0
                        ? Math.min(targetRate, REPLICA_CEILING_BYTES_PER_SECOND)
                        : targetRate);
    }
}
