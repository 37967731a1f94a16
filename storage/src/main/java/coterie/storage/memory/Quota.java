package coterie.storage.memory;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the use of a resource against a limit: either the node's limit or one client's share of
 * it. Thread-safe.
 */
public final class Quota {
    /**
     * A smaller reservation ignores the limit of its pool. The limits on requests already bound the
     * sum of those, and small requests must keep working while large ones are rejected.
     */
    public static final long MIN_POOLED_BYTES = 8 << 10;

    private final String resource;
    private final long limit;
    private final @Nullable Quota parent;
    private final LongSupplier poolUsed;
    private final long poolLimit;
    private final AtomicLong used = new AtomicLong();

    /**
     * @param resource the name of the resource, for error messages
     */
    public Quota(String resource, long limit) {
        this(resource, limit, null, () -> 0, Long.MAX_VALUE);
    }

    /**
     * @param poolUsed the use of this quota and of all others that share the heap with it
     */
    Quota(
            String resource,
            long limit,
            @Nullable Quota parent,
            LongSupplier poolUsed,
            long poolLimit) {
        this.resource = resource;
        this.limit = limit;
        this.parent = parent;
        this.poolUsed = poolUsed;
        this.poolLimit = poolLimit;
    }

    /** Creates a client's share of this quota. Its usage also counts against this quota. */
    public Quota newShare(int percent, long minLimit) {
        long shareLimit = Math.max(minLimit, (long) (limit * (percent / 100.0)));
        return new Quota(resource, shareLimit, this, () -> 0, Long.MAX_VALUE);
    }

    /** Creates one of this many equal parts. Its usage also counts against this quota. */
    public Quota newPart(int partCount) {
        return new Quota(resource, limit / partCount, this, () -> 0, Long.MAX_VALUE);
    }

    /**
     * Acquires the full amount and returns null, or acquires nothing and returns the quota that is
     * exhausted. An amount of 0 checks whether a limit is already exceeded.
     */
    public @Nullable Quota acquire(long amount) {
        Quota exhausted =
                used.addAndGet(amount) > limit
                        ? this
                        : parent == null ? null : parent.acquire(amount);
        if (exhausted != null) {
            used.addAndGet(-amount);
        }
        return exhausted;
    }

    /**
     * Like {@link #acquire}, for memory. The largest legal request must succeed even on the
     * smallest node, where it exceeds a limit by itself, or together with what it holds in other
     * quotas. While the other holders use less than a quarter of this quota, a request is therefore
     * rejected only if the pool is far beyond its limit.
     *
     * @param heldBytes what the caller has reserved before
     */
    public @Nullable Quota reserve(long bytes, long heldBytes) {
        long ownBytes = heldBytes + bytes;
        long totalBytes = used.addAndGet(bytes);
        long pooledBytes = ownBytes < MIN_POOLED_BYTES ? 0 : poolUsed.getAsLong();
        boolean isExhausted =
                totalBytes - ownBytes > limit / 4
                        ? totalBytes > limit || pooledBytes > poolLimit
                        : pooledBytes - ownBytes - limit / 2 > poolLimit;
        Quota exhausted =
                isExhausted ? this : parent == null ? null : parent.reserve(bytes, heldBytes);
        if (exhausted != null) {
            used.addAndGet(-bytes);
        }
        return exhausted;
    }

    /** Acquires memory for work that can wait, unless that would fill more than half the quota. */
    boolean tryAcquireSpare(long bytes) {
        boolean isSpare = used() + bytes <= limit / 2;
        if (isSpare) {
            forceAcquire(bytes);
        }
        return isSpare;
    }

    /** Returns this quota or its parent if more than this percentage of it is used, or null. */
    public @Nullable Quota filledBeyond(int percent) {
        if (used() > limit * (percent / 100.0)) {
            return this;
        }
        return parent == null ? null : parent.filledBeyond(percent);
    }

    /** Counts an amount that is already in use, even if it exceeds the limit. */
    public void forceAcquire(long amount) {
        used.addAndGet(amount);
        if (parent != null) {
            parent.forceAcquire(amount);
        }
    }

    public void release(long amount) {
        forceAcquire(-amount);
    }

    public String resource() {
        return resource;
    }

    /** Whether this is one client's share. */
    public boolean isShare() {
        return parent != null;
    }

    public long limit() {
        return limit;
    }

    public long used() {
        return used.get();
    }

    /** The usage of all clients together. */
    public long usedOnNode() {
        return parent == null ? used() : parent.used();
    }
}
