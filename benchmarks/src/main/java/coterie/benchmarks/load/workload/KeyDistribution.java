package coterie.benchmarks.load.workload;

import java.util.random.RandomGenerator;

/** Draws the index of the key of the next operation, at least 0 and below the number of keys. */
@FunctionalInterface
public interface KeyDistribution {

    int next(RandomGenerator random);

    /** The distributions that the command line accepts. */
    enum Name {
        /** A few keys receive a large part of the requests. */
        zipfian,
        /** All keys are equally likely. */
        uniform,
        /** All requests use the same key. */
        single;

        public KeyDistribution create(int keys) {
            return switch (this) {
                case zipfian -> new ScrambledZipfian(keys);
                case uniform -> random -> random.nextInt(keys);
                case single -> _ -> 0;
            };
        }
    }
}
