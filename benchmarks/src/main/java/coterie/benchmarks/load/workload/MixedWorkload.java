package coterie.benchmarks.load.workload;

import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A random mix of reads and writes. Each write carries the client's latest context for its key. */
public final class MixedWorkload implements Workload {
    private final Mix mix;
    private final KeyDistribution keyDistribution;
    private final ContextCache contexts;
    private final RandomGenerator random;
    private long remaining;
    private @Nullable ClientOperation pendingMerge;

    public MixedWorkload(
            Mix mix,
            KeyDistribution keyDistribution,
            ContextCache contexts,
            long operations,
            RandomGenerator random) {
        this.mix = mix;
        this.keyDistribution = keyDistribution;
        this.contexts = contexts;
        this.remaining = operations;
        this.random = random;
    }

    @Override
    public @Nullable ClientOperation next() {
        if (remaining-- <= 0) {
            return null;
        }
        ClientOperation merge = pendingMerge;
        if (merge != null) {
            pendingMerge = null;
            return merge;
        }
        int key = keyDistribution.next(random);
        return switch (mix.draw(random)) {
            case READ -> ClientOperation.read(key);
            case WRITE -> ClientOperation.write(key, contexts.get(key));
        };
    }

    @Override
    public void onResponse(ClientOperation operation, ServerResponse response) {
        if (mix == Mix.M
                && operation.kind() == ClientOperation.Kind.READ
                && (response.isSuccess() || response.isNotFound())) {
            pendingMerge = ClientOperation.write(operation.key(), response.context());
        }
        if (response.context() != null) {
            contexts.put(operation.key(), response.context());
        }
    }

    @Override
    public void onFailure(ClientOperation operation) {}
}
