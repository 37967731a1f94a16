package coterie.benchmarks.quorums;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.ResultRole;
import org.openjdk.jmh.results.SampleTimeResult;
import org.openjdk.jmh.util.SampleBuffer;

/**
 * Adds the latencies of the paced workload to JMH's results. JMH's own sampling would include the
 * pauses and failed requests, and could not separate reads from writes.
 */
public final class LatencyProfiler implements InternalProfiler {

    static final String READ = "read";
    static final String WRITE = "write";

    private static final Map<String, SampleBuffer> SAMPLES = new LinkedHashMap<>();

    static void record(String request, long nanos) {
        synchronized (SAMPLES) {
            SAMPLES.computeIfAbsent(request, _ -> new SampleBuffer()).add(nanos);
        }
    }

    @Override
    public String getDescription() {
        return "Latencies of QuorumBenchmark's successful paced requests";
    }

    @Override
    public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
        synchronized (SAMPLES) {
            SAMPLES.clear();
        }
    }

    @Override
    public List<SampleTimeResult> afterIteration(
            BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
        synchronized (SAMPLES) {
            return SAMPLES.entrySet().stream().map(LatencyProfiler::result).toList();
        }
    }

    private static SampleTimeResult result(Map.Entry<String, SampleBuffer> samples) {
        return new SampleTimeResult(
                ResultRole.SECONDARY, samples.getKey(), samples.getValue(), TimeUnit.MILLISECONDS);
    }
}
