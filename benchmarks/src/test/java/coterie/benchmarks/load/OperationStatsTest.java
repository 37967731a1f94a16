package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.ServerResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("ci")
class OperationStatsTest {
    private static final ClientOperation READ = ClientOperation.read(1);
    private static final ClientOperation WRITE = ClientOperation.write(1, "context");

    @ParameterizedTest
    @ValueSource(ints = {400, 404, 409, 429, 500, 503, 507})
    void everyErrorIsAFailureAndHasNoLatency(int status) {
        OperationStats stats = new OperationStats(true);
        stats.recordResponse(READ, new ServerResponse(status, 10, null, null), 5);
        stats.recordResponse(WRITE, new ServerResponse(status, 10, null, null), 5);
        assertThat(stats.failures()).containsEntry(Integer.toString(status), 2L);
        assertThat(stats.failed()).isEqualTo(2);
        assertThat(stats.succeeded()).isZero();
    }

    @Test
    void readWithSiblingsCountsAsSuccess() {
        OperationStats stats = new OperationStats(true);
        stats.recordResponse(READ, new ServerResponse(300, 10, "c", null), 5);
        assertThat(stats.succeeded()).isOne();
        assertThat(stats.readsWithSiblings()).isOne();
    }

    @Test
    void notFoundWithoutPreloadIsSuccessForReadButFailureForWrite() {
        OperationStats stats = new OperationStats(false);
        stats.recordResponse(READ, new ServerResponse(404, 10, null, "not-found"), 5);
        stats.recordResponse(WRITE, new ServerResponse(404, 10, null, "not-found"), 5);
        assertThat(stats.readsNotFound()).isOne();
        assertThat(stats.succeeded()).isOne();
        assertThat(stats.failures()).containsEntry("404 not-found", 1L);
    }

    @Test
    void statsOfSeveralThreadsAreSummed() {
        OperationStats sum = new OperationStats(true);
        for (int thread = 0; thread < 2; thread++) {
            OperationStats stats = new OperationStats(true);
            stats.recordResponse(READ, new ServerResponse(300, 10, null, null), 5);
            stats.recordResponse(WRITE, new ServerResponse(204, 0, null, null), 5);
            stats.recordFailure("no answer");
            sum.add(stats);
        }
        assertThat(sum.succeeded()).isEqualTo(4);
        assertThat(sum.readsWithSiblings()).isEqualTo(2);
        assertThat(sum.bytesRead()).isEqualTo(20);
        assertThat(sum.failures()).containsEntry("no answer", 2L);
    }
}
