package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import coterie.cli.api.ApiClient;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Bounds the bytes that three nodes allocate for a request, from HTTP to the commit log. The
 * requests are sent one at a time, so each also pays for whole commits and socket writes.
 */
class RequestAllocationTest {
    private static final int KEYS = 120;
    private static final int REQUESTS_PER_SAMPLE = 3;

    /** Enough to outlast the first writes, most of which the advisor reads back. */
    private static final int MAX_REQUESTS = 10 * KEYS;

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @TempDir private Path directory;

    private long[] nodeThreads = {};

    /** With the large value, one more copy of it exceeds the limit. */
    @ParameterizedTest
    @CsvSource({"1024, 13300, 32000", "100000, 250000, 640000"})
    void aReadAndAWriteAllocateNoMoreThanTheirLimits(
            int valueBytes, long readLimit, long writeLimit) throws Exception {
        byte[] value = new byte[valueBytes];
        new SplittableRandom(1).nextBytes(value);
        Set<Thread> otherThreads = Thread.getAllStackTraces().keySet();
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 3, new SettingSources())) {
            cluster.awaitClusterId().awaitSafe();
            ApiClient api = cluster.api(0);
            Map<Integer, String> contexts = new HashMap<>();
            // With W = 3, all the work precedes the response.
            IntConsumer write =
                    key -> {
                        Map<String, String> headers = new HashMap<>(Map.of("Coterie-W", "3"));
                        if (contexts.containsKey(key)) {
                            headers.put("Coterie-Context", contexts.get(key));
                        }
                        contexts.put(
                                key,
                                api.request("PUT", "/v1/kv/b/" + key, headers, value)
                                        .requireSuccess()
                                        .context());
                    };
            IntStream.range(0, KEYS).forEach(write);
            nodeThreads =
                    Thread.getAllStackTraces().keySet().stream()
                            .filter(thread -> !otherThreads.contains(thread))
                            .filter(thread ->
                                    thread.getName().matches("vert.x-eventloop.*|shard-.*-writer"))
                            .mapToLong(Thread::threadId)
                            .toArray();

            long writeBytes = bytesPerRequest(writeLimit, write);
            long readBytes =
                    bytesPerRequest(
                            readLimit,
                            key -> assertThat(api.get("/v1/kv/b/" + key).body()).isEqualTo(value));

            assertThat(writeBytes).as("a write").isBetween(3L * valueBytes, writeLimit);
            assertThat(readBytes).as("a read").isBetween((long) valueBytes, readLimit);
        }
    }

    /**
     * Takes the lowest sample, because class loading, hedging and background work only add bytes.
     */
    private long bytesPerRequest(long limit, IntConsumer request) {
        long least = Long.MAX_VALUE;
        for (int sent = 0;
                sent < MAX_REQUESTS && least / REQUESTS_PER_SAMPLE > limit;
                sent += REQUESTS_PER_SAMPLE) {
            int key = sent % KEYS;
            long before = allocatedBytes();
            IntStream.range(key, key + REQUESTS_PER_SAMPLE).forEach(request);
            least = Math.min(least, allocatedBytes() - before);
        }
        return least / REQUESTS_PER_SAMPLE;
    }

    private long allocatedBytes() {
        return Arrays.stream(THREADS.getThreadAllocatedBytes(nodeThreads)).sum();
    }
}
