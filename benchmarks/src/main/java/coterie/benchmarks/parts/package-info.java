/**
 * JMH benchmarks of the individual components of a node that use disks and sockets: {@link
 * coterie.benchmarks.parts.ShardWriteBenchmark}, {@link
 * coterie.benchmarks.parts.ShardReadBenchmark}, {@link
 * coterie.benchmarks.parts.FrameRoundTripBenchmark} and {@link
 * coterie.benchmarks.parts.HttpRoundTripBenchmark}. {@link coterie.benchmarks.parts.PartsCommand}
 * prints one table of all components.
 *
 * <p>This package must not depend on how the components are combined. {@code
 * coterie.benchmarks.prices} measures whole requests.
 */
@NullMarked
package coterie.benchmarks.parts;

import org.jspecify.annotations.NullMarked;
