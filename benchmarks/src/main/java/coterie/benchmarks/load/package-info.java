/**
 * The load generator of {@code ./coterie bench}. It sends HTTP requests and measures throughput,
 * latency and CPU time per operation.
 *
 * <p>In reading order: {@link coterie.benchmarks.BenchCommand} parses the options. {@link
 * coterie.benchmarks.load.LoadBenchmark} loads the keys and repeats a {@link
 * coterie.benchmarks.load.LoadRun} for each {@link coterie.benchmarks.load.workload.Variant}. A
 * {@link coterie.benchmarks.load.ClientLoop} drives a run's {@link
 * coterie.benchmarks.load.LoadClient}s from one thread, {@link
 * coterie.benchmarks.load.workload.ArrivalSchedule} schedules their requests, and {@link
 * coterie.benchmarks.load.OperationStats} counts the results. {@link
 * coterie.benchmarks.load.LoadReport} prints them.
 *
 * <p>This package must not depend on a node's internals: it sees only what a client sees.
 */
@NullMarked
package coterie.benchmarks.load;

import org.jspecify.annotations.NullMarked;
