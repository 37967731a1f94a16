/**
 * The benchmarks {@code ./coterie bench prices} and {@code ./coterie bench staleness}, which
 * measure the cost of each setting of N, R and W.
 *
 * <p>Read {@link coterie.benchmarks.quorums.QuorumSetting} and {@link
 * coterie.benchmarks.quorums.ClusterSetup} first. {@link coterie.benchmarks.quorums.LatencyProfile}
 * and {@link coterie.benchmarks.quorums.DelayedWires} add network latency, {@link
 * coterie.benchmarks.quorums.InProcessCluster} and {@link coterie.benchmarks.quorums.RequestPrices}
 * take the measurements, and {@link coterie.benchmarks.quorums.CostBenchmarkRunner} orders the
 * runs.
 *
 * <p>This package must not depend on a node's internals. It supplies the links, sends requests as a
 * client does, and times them.
 */
@NullMarked
package coterie.benchmarks.quorums;

import org.jspecify.annotations.NullMarked;
