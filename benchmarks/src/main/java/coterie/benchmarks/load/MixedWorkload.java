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
    private final HeldContexts contexts;
    private final RandomGenerator random;
    private @Nullable Operation merge;

    MixedWorkload(Mix mix, KeyDistribution keys, HeldContexts contexts, RandomGenerator random) {
        this.mix = mix;
        this.keys = keys;
        this.contexts = contexts;
        this.random = random;
    }

    @Override
    public Operation next() {
        Operation due = merge;
        if (due != null) {
            merge = null;
            return due;
        }
        int key = keys.next(random);
        return switch (mix.draw(random)) {
            case READ -> Operation.read(key);
            case WRITE -> Operation.write(key, contexts.of(key));
        };
    }

    @Override
    public void answered(Operation operation, Answer answer) {
        if (mix == Mix.M
                && operation.kind() == Operation.Kind.READ
                && (answer.ok() || answer.absent())) {
            merge = Operation.write(operation.key(), answer.context());
        }
        if (answer.context() != null) {
            contexts.remember(operation.key(), answer.context());
        }
    }

    @Override
    public void failed(Operation operation) {}
}
