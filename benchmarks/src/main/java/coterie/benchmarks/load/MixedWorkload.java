package coterie.benchmarks.load;

import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An endless random mix of reads and writes. Each write carries the client's latest context for its
 * key.
 */
final class MixedWorkload implements Workload {
    private final Mix mix;
    private final KeyDistribution keys;
    private final ContextCache contexts;
    private final RandomGenerator random;
    private @Nullable ClientOperation merge;

    MixedWorkload(Mix mix, KeyDistribution keys, ContextCache contexts, RandomGenerator random) {
        this.mix = mix;
        this.keys = keys;
        this.contexts = contexts;
        this.random = random;
    }

    @Override
    public ClientOperation next() {
        ClientOperation due = merge;
        if (due != null) {
            merge = null;
            return due;
        }
        int key = keys.next(random);
        return switch (mix.draw(random)) {
            case READ -> ClientOperation.read(key);
            case WRITE -> ClientOperation.write(key, contexts.of(key));
        };
    }

    @Override
    public void answered(ClientOperation operation, ServerResponse answer) {
        if (mix == Mix.M
                && operation.kind() == ClientOperation.Kind.READ
                && (answer.ok() || answer.absent())) {
            merge = ClientOperation.write(operation.key(), answer.context());
        }
        if (answer.context() != null) {
            contexts.remember(operation.key(), answer.context());
        }
    }

    @Override
    public void failed(ClientOperation operation) {}
}
