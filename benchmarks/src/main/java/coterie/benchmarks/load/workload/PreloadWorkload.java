package coterie.benchmarks.load.workload;

import static coterie.benchmarks.harness.Formats.format;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The workload that writes every key before measurement starts. All clients share it, and each
 * takes the next key.
 *
 * <p>A key that already has one value of the right length is skipped. Any other key is written with
 * the context that was read, so loading is idempotent and resolves siblings left by an earlier run.
 */
public final class PreloadWorkload {
    /** The number of failed attempts after which a key is counted as failed and skipped. */
    public static final int MAX_ATTEMPTS = 50;

    private final @Nullable String[] contexts;
    private final int valueBytes;
    private final IntUnaryOperator order;
    private final boolean isBucketEmpty;
    private final AtomicInteger nextKey = new AtomicInteger();
    private final AtomicInteger loadedKeys = new AtomicInteger();
    private final AtomicInteger failedKeys = new AtomicInteger();

    /**
     * @param order maps a position to the index of the key that is loaded there
     * @param isBucketEmpty whether no key can hold a value yet, so that none need be read first
     * @param contexts receives each key's context at the key's index
     */
    PreloadWorkload(
            @Nullable String[] contexts,
            int valueBytes,
            boolean isBucketEmpty,
            IntUnaryOperator order) {
        this.contexts = contexts;
        this.valueBytes = valueBytes;
        this.order = order;
        this.isBucketEmpty = isBucketEmpty;
    }

    /** A progress message. */
    public String status() {
        String failed = failedKeys() > 0 ? ", " + failedKeys() + " failed" : "";
        return format("loaded %,d of %,d keys%s", loadedKeys(), contexts.length, failed);
    }

    public int loadedKeys() {
        return loadedKeys.get();
    }

    public int failedKeys() {
        return failedKeys.get();
    }

    /** Returns the workload of one client. */
    public Workload forClient() {
        return new ClientWorkload();
    }

    private final class ClientWorkload implements Workload {
        private @Nullable ClientOperation pending;
        private int attempts;

        @Override
        public @Nullable ClientOperation next() {
            if (pending == null) {
                int position = nextKey.getAndIncrement();
                pending =
                        position < contexts.length
                                ? firstOperation(order.applyAsInt(position))
                                : null;
                attempts = 0;
            }
            return pending;
        }

        private ClientOperation firstOperation(int key) {
            return isBucketEmpty ? ClientOperation.write(key, null) : ClientOperation.read(key);
        }

        @Override
        public void onResponse(ClientOperation operation, ServerResponse response) {
            int key = operation.key();
            switch (operation.kind()) {
                case READ -> {
                    if (response.status() == 200 && response.bodyBytes() == valueBytes) {
                        markLoaded(key, response);
                    } else if (response.isSuccess() || response.isNotFound()) {
                        pending = ClientOperation.write(key, response.context());
                    } else {
                        onFailure(operation);
                    }
                }
                case WRITE -> {
                    if (response.isSuccess()) {
                        markLoaded(key, response);
                    } else {
                        onFailure(operation);
                    }
                }
            }
        }

        private void markLoaded(int key, ServerResponse response) {
            contexts[key] = response.context();
            loadedKeys.incrementAndGet();
            pending = null;
        }

        /** Retries with a read, because a write with an unknown outcome may have been stored. */
        @Override
        public void onFailure(ClientOperation operation) {
            attempts++;
            if (attempts < MAX_ATTEMPTS) {
                pending = ClientOperation.read(operation.key());
            } else {
                failedKeys.incrementAndGet();
                pending = null;
            }
        }
    }
}
