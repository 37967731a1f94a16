package coterie.node.admission;

/**
 * How much {@link Work} may be in flight. Event loops, sockets and disks serve in the order of
 * arrival, so whatever is in flight delays everyone. The window keeps that short, and lets the rest
 * wait where the order can be chosen.
 *
 * <p>It shrinks on evidence of harm: a late event loop, a light caller's request that is much
 * slower than usual, or requests that approach their timeout. Mere latency is none, because distant
 * replicas make requests slow too, and then a larger window helps. Otherwise it grows once per
 * round trip while requests wait.
 */
final class Window {

    /** While a light caller is being served. Its request passes several event loops in turn. */
    private static final long SHARED_DELAY_NANOS = 4_000_000;

    /** Otherwise, longer queues are worth more, because they fill messages and disk writes. */
    private static final long UNSHARED_DELAY_NANOS = 50_000_000;

    /** Requests that take this long count as evidence, unless faster ones end meanwhile. */
    private static final long SLOW_NANOS = 1_000_000_000;

    /** A round without any reply ends after this time, because the replicas may be frozen. */
    private static final long SILENT_ROUND_NANOS = 250_000_000;

    /** How long a light caller, or the last evidence, is remembered. */
    private static final long MEMORY_NANOS = 2_000_000_000;

    /** Only a delayed light request takes the size below that of an idle node. */
    private static final int SHARED_MIN_PER_LOOP = 16 * Work.REQUEST;

    private static final int MIN_PER_LOOP = 64 * Work.REQUEST;
    private static final int MAX_PER_LOOP = 2_048 * Work.REQUEST;

    private final long sharedMin;
    private final long min;
    private final long max;
    private long size;
    private long peakUse;
    private boolean isBusy;
    private long sharedNanos;
    private long shrunkNanos;
    private long busyNanos;

    /** When a light request was last delayed while the event loops were busy. */
    private long crowdedNanos;

    /** A round lasts from a change of the size until a request that began after it has ended. */
    private long roundStartNanos;

    private boolean hasRoundEnded;

    /** The lowest latency since the last tick that saw any, or 0. */
    private long latencyNanos;

    private boolean hasNewLatency;
    private long fastEndNanos;
    private long timelyEndNanos;

    Window(int loops, long nowNanos) {
        this.sharedMin = (long) SHARED_MIN_PER_LOOP * Math.max(2, loops);
        this.min = (long) MIN_PER_LOOP * Math.max(2, loops);
        this.max = (long) MAX_PER_LOOP * Math.max(2, loops);
        this.size = min;
        this.sharedNanos = nowNanos - MEMORY_NANOS;
        this.shrunkNanos = nowNanos - MEMORY_NANOS;
        this.busyNanos = nowNanos - MEMORY_NANOS;
        this.crowdedNanos = nowNanos - MEMORY_NANOS;
        this.roundStartNanos = nowNanos;
        this.fastEndNanos = nowNanos;
        this.timelyEndNanos = nowNanos;
    }

    long size() {
        return size;
    }

    long min() {
        return min;
    }

    /** Whether an event loop had a queue at the last tick. */
    boolean isBusy() {
        return isBusy;
    }

    void recordUse(long work) {
        peakUse = Math.max(peakUse, work);
    }

    void onLightRequest(long nowNanos) {
        sharedNanos = nowNanos;
    }

    /**
     * A queue delays every request, so one outlier among timely ones is no evidence. Requests that
     * began before the last reduction say nothing about its effect.
     */
    void onLightRequestEnded(boolean isDelayed, long startedNanos, long nowNanos) {
        hasRoundEnded |= startedNanos - roundStartNanos >= 0;
        if (!isDelayed) {
            timelyEndNanos = nowNanos;
        } else if (startedNanos - shrunkNanos > 0 && startedNanos - timelyEndNanos > 0) {
            shrinkTo(Math.max(sharedMin, size / 2), nowNanos);
            crowdedNanos = nowNanos - busyNanos < MEMORY_NANOS ? nowNanos : crowdedNanos;
        }
    }

    /** Called when a request that is not light has ended. */
    void onEnded(long startedNanos, long nowNanos) {
        long nanos = nowNanos - startedNanos;
        latencyNanos = hasNewLatency ? Math.min(latencyNanos, nanos) : nanos;
        hasNewLatency = true;
        fastEndNanos = nanos < SLOW_NANOS ? nowNanos : fastEndNanos;
        hasRoundEnded |= startedNanos - roundStartNanos >= 0;
    }

    /**
     * @param hasWaiting whether the window is too small for the demand. An unused one shrinks, so
     *     that it cannot admit a sudden flood at once
     */
    void adjust(long delayNanos, boolean hasWaiting, long nowNanos) {
        boolean isShared = nowNanos - sharedNanos < MEMORY_NANOS;
        isBusy = delayNanos > SHARED_DELAY_NANOS / 2;
        busyNanos = isBusy ? nowNanos : busyNanos;
        long floor = isShared ? Math.min(min, size) : min;
        long roundNanos = nowNanos - roundStartNanos;
        if (delayNanos > (isShared ? SHARED_DELAY_NANOS : UNSHARED_DELAY_NANOS)
                || (hasNewLatency && nowNanos - fastEndNanos > SLOW_NANOS)) {
            shrinkTo(Math.max(floor, size - size / 4), nowNanos);
        } else if (!hasWaiting) {
            size = Math.max(floor, size > 4 * peakUse ? size - size / 64 : size);
        } else if (hasRoundEnded || roundNanos > Math.max(SILENT_ROUND_NANOS, 2 * latencyNanos)) {
            size = Math.min(max, size + growth(nowNanos));
            beginRound(nowNanos);
        }
        hasNewLatency = false;
        peakUse = 0;
    }

    /** Light requests are rare, so a faster growth would undo their evidence before the next. */
    private long growth(long nowNanos) {
        if (nowNanos - crowdedNanos < MEMORY_NANOS) {
            return size / 64;
        }
        return nowNanos - shrunkNanos < MEMORY_NANOS ? size / 4 : size;
    }

    /** Called when requests begin to wait, so that the idle time before counts for no round. */
    void beginRound(long nowNanos) {
        roundStartNanos = nowNanos;
        hasRoundEnded = false;
    }

    private void shrinkTo(long smaller, long nowNanos) {
        size = smaller;
        shrunkNanos = nowNanos;
        beginRound(nowNanos);
    }
}
