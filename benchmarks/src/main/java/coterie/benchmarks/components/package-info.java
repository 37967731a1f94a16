/**
 * JMH benchmarks of the individual components of a node that use disks and sockets: {@link
 * coterie.benchmarks.components.ShardWriteBenchmark}, {@link
 * coterie.benchmarks.components.ShardReadBenchmark}, {@link
 * coterie.benchmarks.components.FrameRoundTripBenchmark} and {@link
 * coterie.benchmarks.components.HttpRoundTripBenchmark}.
 *
 * <p>This package must not depend on how the components are combined. {@code
 * coterie.benchmarks.quorums} measures whole requests.
 */
@NullMarked
package coterie.benchmarks.components;

import org.jspecify.annotations.NullMarked;
