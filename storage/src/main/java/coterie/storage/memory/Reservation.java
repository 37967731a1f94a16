package coterie.storage.memory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory that one request holds in a {@link Quota}. Thread-safe, so that the thread that reads
 * a value can count it before the value waits in the queue of the request's own thread.
 */
public final class Reservation {
    private final Quota quota;
    private final AtomicLong heldBytes = new AtomicLong();

    public Reservation(Quota quota) {
        this.quota = quota;
    }

    /** Reserves more memory, or returns false if there is no room. */
    public boolean tryAdd(long bytes) {
        if (quota.reserve(bytes, heldBytes.get()) != null) {
            return false;
        }
        heldBytes.addAndGet(bytes);
        return true;
    }

    /** Counts memory that is already in use, even beyond the limit. */
    public void add(long bytes) {
        heldBytes.addAndGet(bytes);
        quota.forceAcquire(bytes);
    }

    public void release(long bytes) {
        if (bytes != 0) {
            add(-bytes);
        }
    }

    public void releaseAll() {
        release(heldBytes.get());
    }
}
