package coterie.replication.shard;

import coterie.ring.Key;
import coterie.storage.Page;
import coterie.storage.Scan;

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

    /** Below this rate the budget of a whole node never falls. */
    static final long NODE_FLOOR_BYTES_PER_SECOND = 4L << 20;

    /** As many requests of clients a second leave a shard no CPU time to spare. */
    static final int BUSY_REQUESTS_PER_SECOND = 500;

    /** The cost of a write beside its bytes, in bytes that take as long to read. */
    static final long WRITE_OVERHEAD_BYTES = 12L << 10;

    /** The same for a record of a transferred page, whose neighbours share LMDB's pages. */
    static final long TRANSFER_OVERHEAD_BYTES = 2L << 10;

    /** Above this rate the budget of a shard never rises. */
    static final long CEILING_BYTES_PER_SECOND = 4L << 30;

    /**
     * The ceiling of a shard that serves only other nodes, and so cannot see the clients' latency.
     */
    static final long REPLICA_CEILING_BYTES_PER_SECOND = 128L << 20;

    /** How many times as fast as the clients' writes a backlog is worked off, at least. */
    static final double CATCH_UP_FACTOR = 1.25;

    /** The rate at the start, and the least with a backlog, as a multiple of the floor. */
    static final int BASE_RATE_MULTIPLIER = 4;

    static final double GROWTH_FACTOR = 1.25;

    /**
     * Writes that have to wait do so for this long, and then share messages, wake-ups and syncs.
     */
    static final long MIN_WAIT_NANOS = 20_000_000L;

    /** An adaptive rate is saved up for this part of a second, because clients feel bursts. */
    private static final double BURST_SECONDS = 0.1;

    private static final long PAGES_PER_SECOND = 64;
    private static final long MAX_PAGE_BYTES = 1L << 20;

    /** A transferred page must be paid for before its receiver gives up. */
    private static final long TRANSFER_PAGES_PER_SECOND = 4;

    /** Requests wait behind a page on both event loops and on the connection. */
    private static final long BUSY_TRANSFER_PAGE_BYTES = 128L << 10;

    /** About what a record costs to read besides its values. */
    private static final long READ_OVERHEAD_BYTES = 128;

    private static final long SECOND_NANOS = 1_000_000_000L;

    private final Environment environment;
    private final boolean hasFixedRate;
    private final long floorBytesPerSecond;
    private final ClientLatency latency = new ClientLatency();
    private boolean isShardBusy;

    // Counted since the last adjustment.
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
     * @param fixedBytesPerSecond the rate, or 0 for one that follows what clients feel
     * @param shardCount of the node, which share its floor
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

    /** A client's request has taken so long. */
    public void recordClientLatency(long nanos) {
        latency.add(nanos);
        requests++;
        adjustRateIfDue();
    }

    /** This shard stores a client's write of so many bytes. */
    public void recordClientWrite(long bytes) {
        clientWriteBytes += bytes + WRITE_OVERHEAD_BYTES;
    }

    /** The same for a write that this shard coordinates. */
    public void recordCoordinatedWrite(long bytes) {
        recordClientWrite(bytes);
        coordinatedBytes += bytes + WRITE_OVERHEAD_BYTES;
    }

    /** This shard serves another node's read, or its request for a strong key. */
    public void recordPeerRequest() {
        hasServedPeer = true;
    }

    /** The cost of sending or storing a page of records, which is part of a backlog. */
    public long transferCostBytes(int records, long bytes) {
        hasBacklog |= records > 0;
        return hasFixedRate ? bytes : bytes + records * TRANSFER_OVERHEAD_BYTES;
    }

    /**
     * Spends on one write. Where the rate was fixed in bytes, it costs its bytes.
     *
     * @return as {@link #spend}
     */
    public long spendOnWrite(long bytes) {
        hasBacklog = true;
        return chargeWrite(bytes);
    }

    /**
     * The same for sending a hint. The hints for a node are spread over the others, so each sender
     * has to outrun only the writes that it coordinates, not all that it stores.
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
     * Spends.
     *
     * @return how long to wait before anything else is done in the background, 0 for not at all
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
     * Spends on what somebody waits for, who would give up and ask again. No debt is made that
     * takes longer to pay than that.
     *
     * @return as {@link #spend}, but no more than the longest wait
     */
    public long spendWithMaxWait(long bytes, long maxWaitNanos) {
        long waitNanos = spend(bytes);
        double excess = (double) (waitNanos - maxWaitNanos) / SECOND_NANOS * bytesPerSecond;
        tokens += Math.clamp(excess, 0, (double) bytes);
        return Math.min(waitNanos, maxWaitNanos);
    }

    /**
     * After how many bytes a page is to end, where many are read side by side: each waits for the
     * debts of all before it.
     */
    public long maxScanPageBytes() {
        return Math.clamp((long) bytesPerSecond / PAGES_PER_SECOND, 1, MAX_PAGE_BYTES);
    }

    /** The size limit of a page of records for a new or empty replica. */
    public long maxTransferPageBytes() {
        long affordable = (long) bytesPerSecond / TRANSFER_PAGES_PER_SECOND;
        // Small pages could keep a slow link below the rate that the operator has set.
        return isShardBusy && !hasFixedRate
                ? Math.min(affordable, BUSY_TRANSFER_PAGE_BYTES)
                : affordable;
    }

    /** What it costs to read a page of records. */
    public static long readCostBytes(Page<Scan.Entry, Key> page) {
        long bytes = 0;
        for (Scan.Entry entry : page.entries()) {
            bytes += READ_OVERHEAD_BYTES + entry.lookup().siblings().sizeBytes();
        }
        return bytes;
    }

    /** Whether clients have lately left the shard no CPU time to spare. */
    public boolean isShardBusy() {
        adjustRateIfDue();
        return isShardBusy;
    }

    /** The rate; from any thread. */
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
        // A rate that was not used up has not been tested against latency.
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
