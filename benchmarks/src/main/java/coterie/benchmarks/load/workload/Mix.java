package coterie.benchmarks.load.workload;

import java.util.random.RandomGenerator;

/**
 * The ratio of reads to writes: the core workloads of YCSB (Cooper et al., "Benchmarking Cloud
 * Serving Systems with YCSB", SoCC 2010) and two more.
 */
public enum Mix {
    /** Update heavy: 50% reads, 50% writes. */
    A(0.50),
    /** Read mostly: 95 % reads. */
    B(0.95),
    /** Read only. */
    C(1.00),
    /** Write only. */
    W(0.00),
    /** Merging: each read is followed by a write of its key, with the context that was read. */
    M(1.00);

    private final double readFraction;

    Mix(double readFraction) {
        this.readFraction = readFraction;
    }

    ClientOperation.Kind draw(RandomGenerator random) {
        return random.nextDouble() < readFraction
                ? ClientOperation.Kind.READ
                : ClientOperation.Kind.WRITE;
    }
}
