package coterie.http.usage;

import coterie.cluster.api.Failure;
import coterie.console.TrafficReport;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.ProblemCode;
import coterie.ring.Key;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import io.vertx.core.http.HttpMethod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.DoubleStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts and times responses, by method and status class. Thread-safe. */
public final class RequestMeter {

    /** The methods that have their own timers. The last entry represents all other methods. */
    private static final List<HttpMethod> METHODS =
            List.of(
                    HttpMethod.GET,
                    HttpMethod.HEAD,
                    HttpMethod.PUT,
                    HttpMethod.DELETE,
                    HttpMethod.valueOf("other"));

    private static final int STATUS_CLASSES = 6;

    /** Concurrent writers rarely leave this many siblings, but writes without a context soon do. */
    private static final int MANY_SIBLINGS = 10;

    private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Logger LOG = LoggerFactory.getLogger(RequestMeter.class);

    private static final Set<ApiOperation> READS =
            Set.of(
                    ApiOperation.GET,
                    ApiOperation.LIST,
                    ApiOperation.STRONG_GET,
                    ApiOperation.DYNAMODB_READ,
                    ApiOperation.SNAPSHOT);

    /** Lock requests are excluded, because their waiting time would distort the latencies. */
    private static final Set<ApiOperation> WRITES =
            Set.of(
                    ApiOperation.PUT,
                    ApiOperation.UPDATE,
                    ApiOperation.DELETE,
                    ApiOperation.STRONG_PUT,
                    ApiOperation.STRONG_DELETE,
                    ApiOperation.DYNAMODB_WRITE,
                    ApiOperation.TRANSACTION);

    private final List<List<Timer>> timers = new ArrayList<>();
    private final Map<ApiOperation, Timer> byOperation = new EnumMap<>(ApiOperation.class);
    private final Counter overloaded;
    private final Counter throttled;
    private final Counter unknownOutcomes;
    private final Counter shed;
    private final Counter quorumFailures;
    private final Counter writesWithManySiblings;
    private final AtomicLong nextWarningNanos = new AtomicLong(System.nanoTime());
    private final AtomicInteger requestsInFlight = new AtomicInteger();
    private final AtomicInteger unsentResponses = new AtomicInteger();

    public RequestMeter(Meters meters) {
        Duration[] coarseBounds = bounds(1, 5, 25, 100, 500, 5_000);
        for (HttpMethod method : METHODS) {
            List<Timer> byClass = new ArrayList<>();
            for (int status = 0; status < STATUS_CLASSES; status++) {
                String[] tags = {"method", method.name(), "status", status + "xx"};
                byClass.add(
                        meters.timer(
                                "coterie.http.requests",
                                "Responses, and the time from the request headers to the response",
                                coarseBounds,
                                tags));
            }
            timers.add(byClass);
        }
        Duration[] fineBounds =
                bounds(0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000);
        for (ApiOperation operation : ApiOperation.values()) {
            byOperation.put(
                    operation,
                    meters.timer(
                            "coterie.operation.duration",
                            "The time from the request headers to the response",
                            fineBounds,
                            "operation",
                            operation.label()));
        }
        this.writesWithManySiblings =
                meters.counter(
                        "coterie.http.many.siblings",
                        "Writes that left their key with " + MANY_SIBLINGS + " or more siblings");
        this.overloaded = meters.counter("coterie.http.overloaded", "Requests rejected with 429");
        this.throttled =
                meters.counter(
                        "coterie.dynamodb.throttled",
                        "DynamoDB requests, and items of their batches, that were throttled");
        meters.gauge("coterie.http.requests.running", "Requests in flight", requestsInFlight::get);
        this.shed =
                meters.counter(
                        "coterie.http.shed",
                        "Requests rejected because they waited too long to start");
        this.quorumFailures =
                meters.counter(
                        "coterie.http.quorum.failures",
                        "Requests that failed with 503 quorum-not-met");
        this.unknownOutcomes =
                meters.counter(
                        "coterie.http.unknown.outcomes",
                        "Writes that were reported with an unknown outcome");
    }

    private static Duration[] bounds(double... millis) {
        return DoubleStream.of(millis)
                .mapToObj(bound -> Duration.ofNanos(Math.round(bound * 1e6)))
                .toArray(Duration[]::new);
    }

    public void recordStart() {
        requestsInFlight.incrementAndGet();
    }

    public int requestsInFlight() {
        return requestsInFlight.get();
    }

    /** Counts a response that is not yet completely written to its socket. */
    public void recordResponseQueued() {
        unsentResponses.incrementAndGet();
    }

    /** Called when a queued response is completely written, or its client has disconnected. */
    public void recordResponseSent() {
        unsentResponses.decrementAndGet();
    }

    public int unsentResponses() {
        return unsentResponses.get();
    }

    /** Counts one operation: a whole HTTP request, or one request of a batch. */
    public void recordOperation(ApiOperation operation, int status, long nanos) {
        Objects.requireNonNull(byOperation.get(operation)).record(nanos, TimeUnit.NANOSECONDS);
        if (status == ProblemCode.OVERLOADED.status()) {
            overloaded.increment();
        }
    }

    public void recordResponse(HttpMethod method, ApiOperation operation, int status, long nanos) {
        recordOperation(operation, status, nanos);
        requestsInFlight.decrementAndGet();
        timers.get(index(method))
                .get(Math.min(status / 100, STATUS_CLASSES - 1))
                .record(nanos, TimeUnit.NANOSECONDS);
    }

    public void recordRejection(ProblemCode code) {
        if (code == ProblemCode.QUORUM_NOT_MET) {
            quorumFailures.increment();
        }
    }

    /** The reads and writes of keys since the start. */
    public TrafficReport trafficReport(Duration uptime) {
        SortedMap<Double, Long> histogram = new TreeMap<>();
        long reads = addToHistogramAndCount(READS, histogram);
        long writes = addToHistogramAndCount(WRITES, histogram);
        ProcessHandle process = ProcessHandle.current();
        return new TrafficReport(
                uptime.toMillis(),
                process.pid(),
                process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis(),
                reads,
                writes,
                (long) quorumFailures.count(),
                (long) (overloaded.count() + throttled.count()),
                histogram.entrySet().stream()
                        .map(bucket ->
                                new TrafficReport.LatencyBucket(bucket.getKey(), bucket.getValue()))
                        .toList());
    }

    /**
     * Returns the number of requests for these operations, and adds their latencies to the
     * histogram, which is keyed by milliseconds.
     */
    private long addToHistogramAndCount(Set<ApiOperation> operations, Map<Double, Long> histogram) {
        long count = 0;
        for (ApiOperation operation : operations) {
            HistogramSnapshot snapshot =
                    Objects.requireNonNull(byOperation.get(operation)).takeSnapshot();
            count += snapshot.count();
            for (CountAtBucket bucket : snapshot.histogramCounts()) {
                histogram.merge(
                        bucket.bucket(TimeUnit.MILLISECONDS), (long) bucket.count(), Long::sum);
            }
        }
        return count;
    }

    /** Counts the DynamoDB API's equivalent of a {@code 429}. */
    public void recordThrottled() {
        throttled.increment();
    }

    public void recordShed(int count) {
        shed.increment(count);
    }

    public void recordSiblings(Key key, int count) {
        if (count >= MANY_SIBLINGS) {
            writesWithManySiblings.increment();
            long nowNanos = System.nanoTime();
            long dueNanos = nextWarningNanos.get();
            if (nowNanos - dueNanos >= 0
                    && nextWarningNanos.compareAndSet(
                            dueNanos, nowNanos + WARNING_INTERVAL_NANOS)) {
                LOG.warn(
                        "a key in the bucket '{}' has {} siblings; its writes need a context, Coterie-Overwrite: true,"
                                + " or the bucket property overwrite",
                        key.bucket(),
                        count);
            }
        }
    }

    public void recordWriteFailure(Failure failure) {
        if (failure instanceof Failure.QuorumNotMet quorumNotMet
                && quorumNotMet.outcome() == Failure.Outcome.UNKNOWN) {
            unknownOutcomes.increment();
        }
    }

    private static int index(HttpMethod method) {
        int index = METHODS.indexOf(method);
        return index < 0 ? METHODS.size() - 1 : index;
    }

    /** The number of responses by method and status class, without zero counts. */
    public Map<String, Map<String, Long>> responseCounts() {
        Map<String, Map<String, Long>> counts = new LinkedHashMap<>();
        for (int m = 0; m < METHODS.size(); m++) {
            Map<String, Long> byClass = new LinkedHashMap<>();
            for (int status = 0; status < STATUS_CLASSES; status++) {
                long count = timers.get(m).get(status).count();
                if (count > 0) {
                    byClass.put(status + "xx", count);
                }
            }
            counts.put(METHODS.get(m).name(), byClass);
        }
        return counts;
    }
}
