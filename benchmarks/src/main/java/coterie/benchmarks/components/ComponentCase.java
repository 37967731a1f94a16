package coterie.benchmarks.components;

import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.results.Result;
import org.openjdk.jmh.results.RunResult;

/**
 * Identifies one JMH benchmark method with its parameter values.
 *
 * @param name the class and method, as in {@code KeyHash.hash}
 * @param parameters the values by parameter name
 */
record ComponentCase(String name, SortedMap<String, String> parameters) {

    /**
     * The JMH parameter for the number of concurrent operations in one invocation. Only some
     * benchmarks have it.
     */
    private static final String CONCURRENCY_PARAM = "together";

    private static final String CLASS_NAME_SUFFIX = "Benchmark";
    private static final String ALLOCATION_METRIC = "gc.alloc.rate.norm";

    /**
     * The result of one run.
     *
     * @param nanos the time per operation
     * @param bytes the bytes allocated per operation, or NaN if unknown
     */
    record Cost(double nanos, double bytes) {}

    static ComponentCase of(RunResult result) {
        BenchmarkParams params = result.getParams();
        String[] nameParts = params.getBenchmark().split("\\.", -1);
        SortedMap<String, String> parameters = new TreeMap<>();
        Collection<String> keys = params.getParamsKeys();
        keys.forEach(key -> parameters.put(key, params.getParam(key)));
        String type = nameParts[nameParts.length - 2].replace(CLASS_NAME_SUFFIX, "");
        return new ComponentCase(type + "." + nameParts[nameParts.length - 1], parameters);
    }

    /** Divides the cost of an invocation by the number of concurrent operations in it. */
    static Cost costPerOperation(RunResult result) {
        BenchmarkParams params = result.getParams();
        String concurrency = params.getParam(CONCURRENCY_PARAM);
        double operations = concurrency == null ? 1 : Integer.parseInt(concurrency);
        double nanos = params.getTimeUnit().toNanos(1) * result.getPrimaryResult().getScore();
        Result<?> allocated = result.getSecondaryResults().get(ALLOCATION_METRIC);
        double bytes = allocated == null ? Double.NaN : allocated.getScore();
        return new Cost(nanos / operations, bytes / operations);
    }
}
