package coterie.replication.shard;

import coterie.ring.Key;
import coterie.storage.Page;
import coterie.storage.Scan;
import java.util.Arrays;

/**
 * An adaptive rate limit, in bytes per second, on one shard's background work: hint delivery,
 * anti-entropy repair, tree rebuilds and scrubbing.
 *
 * <p>It is a token bucket whose rate follows client latency. Each second, the 99th percentile is
 * compared with its baseline. If it has risen, the rate is halved, and otherwise it grows by a step
 * (additive increase, multiplicative decrease, as in Chiu and Jain, 1989). The rate has a floor, so
 * that pending work eventually completes.
 *
 * <p>When clients saturate the CPU, tail latency says little, because background work then reduces
 * their throughput instead. At {@link #BUSY_REQUESTS_PER_SECOND} and above, the rate therefore
 * stays at the floor.
 *
 * <p>A caller may overdraw the bucket once, and is told how long to wait before it continues. So no
 * unit of work is too large for the bucket.
 */
public final class BackgroundBudget {

    /** Below this rate the budget of a whole node never falls. */
    static final long NODE_FLOOR_BYTES_PER_SECOND = 4L << 20;

    /** As many requests of clients a second leave a shard no CPU time to spare. */
    static final int BUSY_REQUESTS_PER_SECOND = 500;

    /**
     * What a write costs beside its bytes, in bytes that take as long to read: it waits for the
     * disk, and copies pages. With it a busy node's floor comes to some 300 small writes a second.
     */
    static final long WRITE_BYTES = 12L << 10;

    /** Above this rate the budget of a shard never rises. */
    static final long CEILING_BYTES_PER_SECOND = 128L << 20;

    static final long STEP_BYTES_PER_SECOND = 4L << 20;

    /**
     * Writes that have to wait do so for this long, and then share messages, wake-ups and syncs.
     */
    static final long MIN_WAIT_NANOS = 100_000_000L;

    private static final long PAGES_PER_SECOND = 64;
    private static final long MAX_PAGE_BYTES = 1L << 20;

    /** About what a record costs to read besides its values. */
    private static final long ENTRY_BYTES = 128;

    private static final long SECOND_NANOS = 1_000_000_000L;

    /** As many requests a second say something about a 99th percentile. */
    private static final int FEWEST_REQUESTS = 50;

    private static final double TOLERATED_FACTOR = 1.25;
    private static final long TOLERATED_NANOS = 1_000_000;

    /** By how much calm may grow in a second, so that one lucky second is forgotten in time. */
    private static final double FORGETTING = 1.02;

    private static final int BUCKETS = 256;

    /** Buckets for each doubling of the time. */
    private static final int RESOLUTION = 4;

    private final Environment environment;
    private final boolean isFixed;
    private final long floor;
    private final int[] requests = new int[BUCKETS];
    private int requestCount;
    private boolean isBusy;
    private double calmNanos = Double.MAX_VALUE;
    private volatile double bytesPerSecond;
    private double tokens;
    private long filledNanos;
    private long judgedNanos;

    /**
     * @param fixedBytesPerSecond the rate, or 0 for one that follows what clients feel
     * @param shards of the node, which share its floor
     */
    public BackgroundBudget(Environment environment, long fixedBytesPerSecond, int shards) {
        this.environment = environment;
        this.isFixed = fixedBytesPerSecond > 0;
        this.floor = NODE_FLOOR_BYTES_PER_SECOND / shards;
        this.bytesPerSecond = isFixed ? fixedBytesPerSecond : 4.0 * floor;
        this.filledNanos = environment.nanos();
        this.judgedNanos = filledNanos;
    }

    /** A client's request has taken so long. */
    public void requestTook(long nanos) {
        requests[bucketOf(nanos)]++;
        requestCount++;
        judge();
    }

    /**
     * Spends on one write. Where the rate was fixed in bytes, it costs its bytes.
     *
     * @return as {@link #spend}
     */
    public long spendOnWrite(long bytes) {
        long waitNanos = spend(isFixed ? bytes : bytes + WRITE_BYTES);
        return waitNanos == 0 ? 0 : Math.max(MIN_WAIT_NANOS, waitNanos);
    }

    /**
     * Spends.
     *
     * @return how long to wait before anything else is done in the background, 0 for not at all
     */
    public long spend(long bytes) {
        judge();
        long now = environment.nanos();
        tokens =
                Math.min(
                        bytesPerSecond,
                        tokens + bytesPerSecond * (now - filledNanos) / SECOND_NANOS);
        filledNanos = now;
        tokens -= bytes;
        return tokens >= 0 ? 0 : (long) (-tokens / bytesPerSecond * SECOND_NANOS);
    }

    /**
     * Spends on what somebody waits for, who would give up and ask again. No debt is made that
     * takes longer to pay than that.
     *
     * @return as {@link #spend}, but no more than the longest wait
     */
    public long spendWithin(long bytes, long longestWaitNanos) {
        long waitNanos = spend(bytes);
        double excess = (double) (waitNanos - longestWaitNanos) / SECOND_NANOS * bytesPerSecond;
        tokens += Math.clamp(excess, 0, (double) bytes);
        return Math.min(waitNanos, longestWaitNanos);
    }

    /**
     * After how many bytes a page is to end, where many are read side by side: each waits for the
     * debts of all before it.
     */
    public long pageBytes() {
        return Math.clamp((long) bytesPerSecond / PAGES_PER_SECOND, 1, MAX_PAGE_BYTES);
    }

    /** What it costs to read a page of records. */
    public static long costBytes(Page<Scan.Entry, Key> page) {
        long bytes = 0;
        for (Scan.Entry entry : page.entries()) {
            bytes += ENTRY_BYTES + entry.held().siblings().sizeBytes();
        }
        return bytes;
    }

    /** Whether clients have lately left the shard no CPU time to spare. */
    public boolean isBusy() {
        judge();
        return isBusy;
    }

    /** The rate; from any thread. */
    public long bytesPerSecond() {
        return (long) bytesPerSecond;
    }

    private void judge() {
        long now = environment.nanos();
        long judged = now - judgedNanos;
        if (judged < SECOND_NANOS) {
            return;
        }
        judgedNanos = now;
        isBusy = (double) requestCount * SECOND_NANOS / judged >= BUSY_REQUESTS_PER_SECOND;
        if (!isFixed) {
            adapt();
        }
        Arrays.fill(requests, 0);
        requestCount = 0;
    }

    private void adapt() {
        boolean disturbed = false;
        if (requestCount >= FEWEST_REQUESTS) {
            double p99 = percentile();
            calmNanos = Math.min(p99, calmNanos * FORGETTING);
            disturbed = p99 > calmNanos * TOLERATED_FACTOR + TOLERATED_NANOS;
        }
        double eased = Math.min(CEILING_BYTES_PER_SECOND, bytesPerSecond + STEP_BYTES_PER_SECOND);
        double wanted = disturbed ? bytesPerSecond / 2 : eased;
        bytesPerSecond = isBusy ? (double) floor : Math.max((double) floor, wanted);
    }

    private double percentile() {
        long above = requestCount / 100;
        for (int bucket = BUCKETS - 1; bucket > 0; bucket--) {
            above -= requests[bucket];
            if (above < 0) {
                return Math.pow(2, (double) bucket / RESOLUTION);
            }
        }
        return 1;
    }

    private static int bucketOf(long nanos) {
        long time = Math.max(1, nanos);
        int exponent = Long.SIZE - 1 - Long.numberOfLeadingZeros(time);
        int fraction = (int) (((time - (1L << exponent)) * RESOLUTION) >>> exponent);
        return Math.min(BUCKETS - 1, exponent * RESOLUTION + fraction);
    }
}
