package coterie.benchmarks.growth;

import coterie.benchmarks.load.Answer;
import coterie.benchmarks.load.Loading;
import coterie.benchmarks.load.LoadingOrder;
import coterie.benchmarks.load.Operation;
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
final class Keyspace {
    /**
     * So many keys are written at most, evenly chosen from all, so that their contexts can be kept.
     */
    static final int MAX_WRITTEN = 100_000;

    /** A page holds about ten small values, so hardly one of them is left out. */
    private static final int WALK_STRIDE = 3;

    private final Point.Contents contents;
    private final int stride;
    private final @Nullable String[] contexts;

    Keyspace(Point.Contents contents) {
        this.contents = contents;
        this.stride = Math.ceilDiv(contents.keys(), MAX_WRITTEN);
        this.contexts = new @Nullable String[contents.keys() / stride];
    }

    /** Reads of any key, all equally often, without end. */
    Workload reads(RandomGenerator random) {
        return new Heedless() {
            @Override
            public Operation next() {
                return Operation.read(random.nextInt(contents.keys()));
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
            public Operation next() {
                int written = client + clients * random.nextInt(own);
                return Operation.write(written * stride, contexts[written]);
            }

            @Override
            public void answered(Operation operation, Answer answer) {
                remember(answer, operation.key());
            }
        };
    }

    private void remember(Answer answer, int key) {
        if (key % stride == 0 && key / stride < contexts.length && answer.context() != null) {
            contexts[key / stride] = answer.context();
        }
    }

    private abstract static class Heedless implements Workload {
        @Override
        public void answered(Operation operation, Answer answer) {}

        @Override
        public void failed(Operation operation) {}
    }

    /**
     * Reads of every third key, once, in the order in which nodes keep them, so that each finds its
     * page next to the last one's. An answer is not asked what it says.
     *
     * @return what each client does; the clients share it
     */
    Workload walk(LoadingOrder order) {
        AtomicInteger nextPlace = new AtomicInteger();
        return new Heedless() {
            @Override
            public @Nullable Operation next() {
                int place = nextPlace.getAndAdd(WALK_STRIDE);
                return place < order.keys() ? Operation.read(order.at(place)) : null;
            }
        };
    }

    /** Gives every key of an empty bucket its siblings; the clients share it. */
    Loading loading(LoadingOrder order) {
        return Loading.ofSiblings(order, contents.siblings(), this::remember);
    }
}
