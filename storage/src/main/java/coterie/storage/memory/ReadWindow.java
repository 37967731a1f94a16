package coterie.storage.memory;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Limits how many keys one request reads at a time, by the memory that their values may need.
 * Otherwise a few dozen requests could have replicas read and send a gigabyte, only to drop it.
 *
 * <p>One read always runs. Each further one first reserves the size of the largest value so far, or
 * that of a large value if none has arrived, and waits if the quota has nothing to spare. Under
 * load, a request for small values therefore takes at most one more round trip. Not thread-safe.
 */
public final class ReadWindow {
    private static final long UNKNOWN_BYTES = HeapCost.ofArray(1 << 20);

    private final Quota quota;
    private final Queue<Consumer<LongConsumer>> waiting = new ArrayDeque<>(0);
    private long largestBytes = -1;
    private int runningCount;

    public ReadWindow(Quota quota) {
        this.quota = quota;
    }

    /**
     * Starts a read now or later.
     *
     * @param read must pass the size of its result to its argument once, however it ends
     */
    public void submit(Consumer<LongConsumer> read) {
        waiting.add(read);
        startWaiting();
    }

    private void startWaiting() {
        while (!waiting.isEmpty()) {
            long expectedBytes = largestBytes < 0 ? UNKNOWN_BYTES : largestBytes;
            long reservedBytes =
                    runningCount == 0 || expectedBytes < Quota.MIN_POOLED_BYTES ? 0 : expectedBytes;
            if (reservedBytes > 0 && !quota.tryAcquireSpare(reservedBytes)) {
                return;
            }
            runningCount++;
            waiting.remove().accept(bytes -> onRead(reservedBytes, bytes));
        }
    }

    private void onRead(long reservedBytes, long bytes) {
        if (reservedBytes > 0) {
            quota.release(reservedBytes);
        }
        runningCount--;
        largestBytes = Math.max(largestBytes, bytes);
        startWaiting();
    }
}
