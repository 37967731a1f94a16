/**
 * The {@code ./coterie bench growth} benchmark: the cost of a request as the number of keys,
 * siblings, nodes or partitions, or the value size, grows.
 *
 * <p>Read {@link coterie.benchmarks.growth.GrowthDimension} and {@link
 * coterie.benchmarks.growth.GrowthPoint} first, then {@link
 * coterie.benchmarks.growth.GrowthKeyspace} for the data and workloads, {@link
 * coterie.benchmarks.growth.PreloadedCluster} for the cluster under test, and {@link
 * coterie.benchmarks.growth.GrowthBenchmark} for the order of the runs.
 *
 * <p>This package must not depend on a node's internals. It starts nodes, sends them HTTP requests
 * with {@link coterie.benchmarks.load.LoadGenerator}, and reads their CPU time.
 */
@NullMarked
package coterie.benchmarks.growth;

import org.jspecify.annotations.NullMarked;
