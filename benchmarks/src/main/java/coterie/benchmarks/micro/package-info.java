/**
 * JMH micro-benchmarks of the code on every request's path: {@link
 * coterie.benchmarks.micro.KeyHashBenchmark}, {@link
 * coterie.benchmarks.micro.PreferenceListBenchmark}, {@link
 * coterie.benchmarks.micro.SiblingsBenchmark}, {@link
 * coterie.benchmarks.micro.RecordCodecBenchmark} and {@link
 * coterie.benchmarks.micro.MerkleBenchmark}. {@link
 * coterie.benchmarks.micro.PaxosDecisionBenchmark} measures a decision of the metadata log.
 *
 * <p>{@code benchmarks/README.md} explains how to run them. They must not use sockets, files or
 * threads; {@code coterie.benchmarks.components} measures those.
 */
@NullMarked
package coterie.benchmarks.micro;

import org.jspecify.annotations.NullMarked;
