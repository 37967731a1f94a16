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
    static final int MAX_WRITTEN = 100_000;

    /** A page holds about ten small values, so hardly one of them is left out. */
    private static final int WALK_STRIDE = 3;

    private final GrowthPoint.Contents contents;
    private final int stride;
    private final @Nullable String[] contexts;

    GrowthKeyspace(GrowthPoint.Contents contents) {
        this.contents = contents;
        this.stride = Math.ceilDiv(contents.keys(), MAX_WRITTEN);
        this.contexts = new @Nullable String[contents.keys() / stride];
    }

    /** Reads of any key, all equally often, without end. */
    Workload reads(RandomGenerator random) {
        return new Heedless() {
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
    Workload writes(int client, int clients, RandomGenerator random) {
        if (clients > contexts.length) {
            throw new IllegalArgumentException(
                    String.format(
                            Locale.ROOT,
                            "%d clients cannot write %d keys without meeting",
                            clients,
                            contexts.length));
        }
        int own = Math.ceilDiv(contexts.length - client, clients);
        return new Heedless() {
            @Override
            public ClientOperation next() {
                int written = client + clients * random.nextInt(own);
                return ClientOperation.write(written * stride, contexts[written]);
            }

            @Override
            public void answered(ClientOperation operation, ServerResponse answer) {
                remember(answer, operation.key());
            }
        };
    }

    private void remember(ServerResponse answer, int key) {
        if (key % stride == 0 && key / stride < contexts.length && answer.context() != null) {
            contexts[key / stride] = answer.context();
        }
    }

    private abstract static class Heedless implements Workload {
        @Override
        public void answered(ClientOperation operation, ServerResponse answer) {}

        @Override
        public void failed(ClientOperation operation) {}
    }

    /**
     * Reads of every third key, once, in the order in which nodes keep them, so that each finds its
     * page next to the last one's. An answer is not asked what it says.
     *
     * @return what each client does; the clients share it
     */
    Workload walk(PreloadOrder order) {
        AtomicInteger nextPlace = new AtomicInteger();
        return new Heedless() {
            @Override
            public @Nullable ClientOperation next() {
                int place = nextPlace.getAndAdd(WALK_STRIDE);
                return place < order.keys() ? ClientOperation.read(order.at(place)) : null;
            }
        };
    }

    /** Gives every key of an empty bucket its siblings; the clients share it. */
    PreloadWorkload loading(PreloadOrder order) {
        return PreloadWorkload.ofSiblings(order, contents.siblings(), this::remember);
    }
}
