package coterie.benchmarks.growth;

import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.PreloadOrder;
import coterie.benchmarks.load.PreloadWorkload;
import coterie.benchmarks.load.ServerResponse;
import coterie.benchmarks.load.Workload;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one bucket, and the workloads that load, read and write them. Clients read any key
 * but write disjoint sets of keys. A client writes with only the context that its own last write
 * returned, so each write replaces one sibling and the number of siblings stays as loaded.
 */
final class GrowthKeyspace {
    /**
     * So many keys are written at most, evenly chosen from all, so that their contexts can be kept.
     */
    static final int MAX_WRITTEN_KEYS = 100_000;

    /** A page holds about ten small values, so hardly one of them is left out. */
    private static final int SCAN_STRIDE = 3;

    private final GrowthPoint.BucketContents contents;
    private final int stride;
    private final @Nullable String[] contexts;

    GrowthKeyspace(GrowthPoint.BucketContents contents) {
        this.contents = contents;
        this.stride = Math.ceilDiv(contents.keys(), MAX_WRITTEN_KEYS);
        this.contexts = new @Nullable String[contents.keys() / stride];
    }

    /** Reads of any key, all equally often, without end. */
    Workload readWorkload(RandomGenerator random) {
        return new ResponseIgnoringWorkload() {
            @Override
            public ClientOperation next() {
                return ClientOperation.read(random.nextInt(contents.keys()));
            }
        };
    }

    /**
     * Writes of the client's own keys, all equally often, without end.
     *
     * @param client its number, from 0
     * @param clients how many there are
     * @throws IllegalArgumentException if there are fewer keys than clients
     */
    Workload writeWorkload(int client, int clients, RandomGenerator random) {
        if (clients > contexts.length) {
            throw new IllegalArgumentException(
                    String.format(
                            Locale.ROOT,
                            "%d clients cannot write %d keys without meeting",
                            clients,
                            contexts.length));
        }
        int ownKeyCount = Math.ceilDiv(contexts.length - client, clients);
        return new ResponseIgnoringWorkload() {
            @Override
            public ClientOperation next() {
                int contextIndex = client + clients * random.nextInt(ownKeyCount);
                return ClientOperation.write(contextIndex * stride, contexts[contextIndex]);
            }

            @Override
            public void onResponse(ClientOperation operation, ServerResponse response) {
                storeContext(response, operation.key());
            }
        };
    }

    private void storeContext(ServerResponse response, int key) {
        if (key % stride == 0 && key / stride < contexts.length && response.context() != null) {
            contexts[key / stride] = response.context();
        }
    }

    private abstract static class ResponseIgnoringWorkload implements Workload {
        @Override
        public void onResponse(ClientOperation operation, ServerResponse response) {}

        @Override
        public void onFailure(ClientOperation operation) {}
    }

    /**
     * Reads of every third key, once, in the order in which nodes keep them, so that each finds its
     * page next to the last one's. An answer is not asked what it says.
     *
     * @return what each client does; the clients share it
     */
    Workload cacheWarmingScan(PreloadOrder order) {
        AtomicInteger nextPosition = new AtomicInteger();
        return new ResponseIgnoringWorkload() {
            @Override
            public @Nullable ClientOperation next() {
                int position = nextPosition.getAndAdd(SCAN_STRIDE);
                return position < order.keys() ? ClientOperation.read(order.keyAt(position)) : null;
            }
        };
    }

    /** Gives every key of an empty bucket its siblings; the clients share it. */
    PreloadWorkload preloadWorkload(PreloadOrder order) {
        return PreloadWorkload.ofSiblings(order, contents.siblings(), this::storeContext);
    }
}
