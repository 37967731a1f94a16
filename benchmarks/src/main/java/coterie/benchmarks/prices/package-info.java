/**
 * The benchmarks {@code ./coterie bench prices} and {@code ./coterie bench staleness}, which
 * measure the cost of each setting of N, R and W.
 *
 * <p>Read {@link coterie.benchmarks.prices.QuorumSetting} and {@link
 * coterie.benchmarks.prices.ClusterSetup} first. {@link coterie.benchmarks.prices.LatencyProfile}
 * and {@link coterie.benchmarks.prices.DelayedWires} add network latency, {@link
 * coterie.benchmarks.prices.InProcessCluster} and {@link coterie.benchmarks.prices.RequestPrices}
 * take the measurements, and {@link coterie.benchmarks.prices.CostBenchmarkRunner} orders the runs.
 *
 * <p>This package must not depend on a node's internals. It supplies the links, sends requests as a
 * client does, and times them.
 */
@NullMarked
package coterie.benchmarks.prices;

import org.jspecify.annotations.NullMarked;
