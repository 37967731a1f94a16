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
    /** How often a key is tried before it is given up. */
    public static final int MAX_ATTEMPTS = 50;

    private final int keys;
    private final IntUnaryOperator order;
    private final boolean fresh;
    private final int siblings;
    private final Predicate<ServerResponse> isKept;
    private final ObjIntConsumer<ServerResponse> onLoaded;
    private final AtomicInteger nextKey = new AtomicInteger();
    private final AtomicInteger loaded = new AtomicInteger();
    private final AtomicInteger givenUp = new AtomicInteger();

    /**
     * @param order maps a position to the index of the key that is loaded there
     * @param fresh whether no key can hold a value yet, so that none need be read first
     * @param siblings how many concurrent values each key gets
     * @param isKept whether a read shows that its key needs no write
     * @param onLoaded receives the last response for each key, and the key's index
     */
    private PreloadWorkload(
            int keys,
            IntUnaryOperator order,
            boolean fresh,
            int siblings,
            Predicate<ServerResponse> isKept,
            ObjIntConsumer<ServerResponse> onLoaded) {
        this.keys = keys;
        this.order = order;
        this.fresh = fresh;
        this.siblings = siblings;
        this.isKept = isKept;
        this.onLoaded = onLoaded;
    }

    /** Loads one value for each key, and stores the key's context at its index in the array. */
    static PreloadWorkload ofValues(
            @Nullable String[] contexts, int valueBytes, boolean fresh, IntUnaryOperator order) {
        Predicate<ServerResponse> isKept =
                read -> read.status() == 200 && read.bodyBytes() == valueBytes;
        ObjIntConsumer<ServerResponse> remember = (answer, key) -> contexts[key] = answer.context();
        return new PreloadWorkload(contexts.length, order, fresh, 1, isKept, remember);
    }

    /** Loads siblings into an empty bucket. Whatever a failed write left is replaced. */
    public static PreloadWorkload ofSiblings(
            PreloadOrder order, int siblings, ObjIntConsumer<ServerResponse> onLoaded) {
        return new PreloadWorkload(order.keys(), order::at, true, siblings, _ -> false, onLoaded);
    }

    /** A progress message. */
    String status() {
        String failed = givenUp() > 0 ? ", gave up " + givenUp() : "";
        return format("loaded %,d of %,d keys%s", loaded(), keys, failed);
    }

    /** Keys that hold a value by now. */
    public int loaded() {
        return loaded.get();
    }

    public int givenUp() {
        return givenUp.get();
    }

    /** What one client does. */
    public Workload share() {
        return new Share();
    }

    private final class Share implements Workload {
        private @Nullable ClientOperation pending;
        private int attempts;
        private int written;

        @Override
        public @Nullable ClientOperation next() {
            if (pending == null) {
                int place = nextKey.getAndIncrement();
                pending = place < keys ? first(order.applyAsInt(place)) : null;
                attempts = 0;
                written = 0;
            }
            return pending;
        }

        private ClientOperation first(int key) {
            return fresh ? ClientOperation.write(key, null) : ClientOperation.read(key);
        }

        @Override
        public void answered(ClientOperation operation, ServerResponse answer) {
            int key = operation.key();
            switch (operation.kind()) {
                case READ -> {
                    if (isKept.test(answer)) {
                        done(key, answer);
                    } else if (answer.ok() || answer.absent()) {
                        written = 0;
                        pending = ClientOperation.write(key, answer.context());
                    } else {
                        failed(operation);
                    }
                }
                case WRITE -> {
                    if (!answer.ok()) {
                        failed(operation);
                    } else if (++written == siblings) {
                        done(key, answer);
                    } else {
                        pending = ClientOperation.write(key, null);
                    }
                }
            }
        }

        private void done(int key, ServerResponse answer) {
            onLoaded.accept(answer, key);
            loaded.incrementAndGet();
            pending = null;
        }

        /** Reads again, since a write whose outcome is unknown may have become a value. */
        @Override
        public void failed(ClientOperation operation) {
            attempts++;
            if (attempts < MAX_ATTEMPTS) {
                pending = ClientOperation.read(operation.key());
            } else {
                givenUp.incrementAndGet();
                pending = null;
            }
        }
    }
}
