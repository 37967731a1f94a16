package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OperationStatsTest {
    private static final ClientOperation READ = ClientOperation.read(1);
    private static final ClientOperation WRITE = ClientOperation.write(1, "context");

    @ParameterizedTest
    @ValueSource(ints = {400, 404, 409, 429, 500, 503, 507})
    void everyErrorIsAFailureAndHasNoLatency(int status) {
        OperationStats tally = new OperationStats(true);
        tally.answered(READ, new ServerResponse(status, 10, null, null), 5);
        tally.answered(WRITE, new ServerResponse(status, 10, null, null), 5);
        assertThat(tally.failures()).containsEntry(Integer.toString(status), 2L);
        assertThat(tally.failed()).isEqualTo(2);
        assertThat(tally.succeeded()).isZero();
    }

    @Test
    void siblingsAreASuccess() {
        OperationStats tally = new OperationStats(true);
        tally.answered(READ, new ServerResponse(300, 10, "c", null), 5);
        assertThat(tally.succeeded()).isOne();
        assertThat(tally.siblings()).isOne();
    }

    @Test
    void anAbsentKeyIsAFailureOnlyIfItWasLoaded() {
        OperationStats tally = new OperationStats(false);
        tally.answered(READ, new ServerResponse(404, 10, null, "not-found"), 5);
        tally.answered(WRITE, new ServerResponse(404, 10, null, "not-found"), 5);
        assertThat(tally.absent()).isOne();
        assertThat(tally.succeeded()).isOne();
        assertThat(tally.failures()).containsEntry("404 not-found", 1L);
    }

    @Test
    void talliesOfSeveralThreadsAddUp() {
        OperationStats sum = new OperationStats(true);
        for (int thread = 0; thread < 2; thread++) {
            OperationStats tally = new OperationStats(true);
            tally.answered(READ, new ServerResponse(300, 10, null, null), 5);
            tally.answered(WRITE, new ServerResponse(204, 0, null, null), 5);
            tally.failed("no answer");
            sum.add(tally);
        }
        assertThat(sum.succeeded()).isEqualTo(4);
        assertThat(sum.siblings()).isEqualTo(2);
        assertThat(sum.bytesRead()).isEqualTo(20);
        assertThat(sum.failures()).containsEntry("no answer", 2L);
    }
}
