/**
 * Measures what each choice of N, R and W costs: {@code ./coterie bench quorums}.
 *
 * <p>Read {@link coterie.benchmarks.quorums.QuorumBenchmark} first. It runs an {@link
 * coterie.benchmarks.quorums.InProcessCluster}, to whose links {@link
 * coterie.benchmarks.quorums.LatencyInjector} adds latency.
 *
 * <p>This package must not depend on a node's internals. It supplies the links, sends requests as a
 * client does, and times them.
 */
@NullMarked
package coterie.benchmarks.quorums;

import org.jspecify.annotations.NullMarked;
