package coterie.benchmarks.load;

import static coterie.benchmarks.harness.Formats.format;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The workload that writes every key before measurement starts. All clients share it, and each
 * takes the next key.
 *
 * <p>A key that already has one value of the right length is skipped. Any other key is written with
 * the context that was read, so loading is idempotent and resolves siblings left by an earlier run.
 * {@link #ofSiblings} instead writes every key blindly, once for each sibling.
 */
public final class PreloadWorkload {
    /** The number of failed attempts after which a key is counted as failed and skipped. */
    public static final int MAX_ATTEMPTS = 50;

    private final int keys;
    private final IntUnaryOperator order;
    private final boolean isBucketEmpty;
    private final int siblings;
    private final Predicate<ServerResponse> isAlreadyLoaded;
    private final ObjIntConsumer<ServerResponse> onLoaded;
    private final AtomicInteger nextKey = new AtomicInteger();
    private final AtomicInteger loadedKeys = new AtomicInteger();
    private final AtomicInteger failedKeys = new AtomicInteger();

    /**
     * @param order maps a position to the index of the key that is loaded there
     * @param isBucketEmpty whether no key can hold a value yet, so that none need be read first
     * @param siblings how many concurrent values each key gets
     * @param isAlreadyLoaded whether a read shows that its key needs no write
     * @param onLoaded receives the last response for each key, and the key's index
     */
    private PreloadWorkload(
            int keys,
            IntUnaryOperator order,
            boolean isBucketEmpty,
            int siblings,
            Predicate<ServerResponse> isAlreadyLoaded,
            ObjIntConsumer<ServerResponse> onLoaded) {
        this.keys = keys;
        this.order = order;
        this.isBucketEmpty = isBucketEmpty;
        this.siblings = siblings;
        this.isAlreadyLoaded = isAlreadyLoaded;
        this.onLoaded = onLoaded;
    }

    /** Loads one value for each key, and stores the key's context at its index in the array. */
    static PreloadWorkload ofValues(
            @Nullable String[] contexts,
            int valueBytes,
            boolean isBucketEmpty,
            IntUnaryOperator order) {
        Predicate<ServerResponse> isAlreadyLoaded =
                read -> read.status() == 200 && read.bodyBytes() == valueBytes;
        ObjIntConsumer<ServerResponse> storeContext =
                (response, key) -> contexts[key] = response.context();
        return new PreloadWorkload(
                contexts.length, order, isBucketEmpty, 1, isAlreadyLoaded, storeContext);
    }

    /**
     * Loads siblings into an empty bucket. After a failed write, the key is read and all its
     * siblings are written again.
     */
    public static PreloadWorkload ofSiblings(
            PreloadOrder order, int siblings, ObjIntConsumer<ServerResponse> onLoaded) {
        return new PreloadWorkload(
                order.keys(), order::keyAt, true, siblings, _ -> false, onLoaded);
    }

    /** A progress message. */
    String status() {
        String failed = failedKeys() > 0 ? ", " + failedKeys() + " failed" : "";
        return format("loaded %,d of %,d keys%s", loadedKeys(), keys, failed);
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
        private int siblingsWritten;

        @Override
        public @Nullable ClientOperation next() {
            if (pending == null) {
                int position = nextKey.getAndIncrement();
                pending = position < keys ? firstOperation(order.applyAsInt(position)) : null;
                attempts = 0;
                siblingsWritten = 0;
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
                    if (isAlreadyLoaded.test(response)) {
                        markLoaded(key, response);
                    } else if (response.isSuccess() || response.isNotFound()) {
                        siblingsWritten = 0;
                        pending = ClientOperation.write(key, response.context());
                    } else {
                        onFailure(operation);
                    }
                }
                case WRITE -> {
                    if (!response.isSuccess()) {
                        onFailure(operation);
                    } else if (++siblingsWritten == siblings) {
                        markLoaded(key, response);
                    } else {
                        pending = ClientOperation.write(key, null);
                    }
                }
            }
        }

        private void markLoaded(int key, ServerResponse response) {
            onLoaded.accept(response, key);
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
