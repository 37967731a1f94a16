package coterie.benchmarks.load;

import java.util.random.RandomGenerator;

/** Draws the index of the key of the next operation, at least 0 and below the number of keys. */
@FunctionalInterface
public interface KeyDistribution {

    /** The index of a key. */
    int next(RandomGenerator random);

    /** The distributions that the command line accepts. */
    enum Name {
        /** A few keys are asked for very often. */
        zipfian,
        /** All keys alike. */
        uniform,
        /** One key alone. */
        single;

        KeyDistribution create(int keys) {
            return switch (this) {
                case zipfian -> new ScrambledZipfian(keys);
                case uniform -> random -> random.nextInt(keys);
                case single -> _ -> 0;
            };
        }
    }
}
