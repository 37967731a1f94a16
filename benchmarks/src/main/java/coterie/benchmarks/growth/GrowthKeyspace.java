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
     * Writes go to an evenly spaced subset of at most this many keys, so that their contexts fit in
     * memory.
     */
    static final int MAX_WRITTEN_KEYS = 100_000;

    /** An LMDB page holds about ten small values, so this stride touches almost every page. */
    private static final int SCAN_STRIDE = 3;

    private final GrowthPoint.BucketContents contents;
    private final int stride;
    private final @Nullable String[] contexts;

    GrowthKeyspace(GrowthPoint.BucketContents contents) {
        this.contents = contents;
        this.stride = Math.ceilDiv(contents.keys(), MAX_WRITTEN_KEYS);
        this.contexts = new @Nullable String[contents.keys() / stride];
    }

    /** Returns an endless workload of uniformly random reads. */
    Workload readWorkload(RandomGenerator random) {
        return new ResponseIgnoringWorkload() {
            @Override
            public ClientOperation next() {
                return ClientOperation.read(random.nextInt(contents.keys()));
            }
        };
    }

    /**
     * Returns an endless workload of uniformly random writes to the client's own keys.
     *
     * @param client the client's index, from 0
     * @param clients the number of clients
     * @throws IllegalArgumentException if there are fewer keys than clients
     */
    Workload writeWorkload(int client, int clients, RandomGenerator random) {
        if (clients > contexts.length) {
            throw new IllegalArgumentException(
                    String.format(
                            Locale.ROOT,
                            "%d clients need a key each, but there are only %d keys",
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
     * Returns a workload, shared by all clients, that reads every third key once. It reads in
     * storage order, so consecutive reads touch adjacent pages.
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

    /**
     * Returns a workload, shared by all clients, that writes the siblings of every key to an empty
     * bucket.
     */
    PreloadWorkload preloadWorkload(PreloadOrder order) {
        return PreloadWorkload.ofSiblings(order, contents.siblings(), this::storeContext);
    }
}
