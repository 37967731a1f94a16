package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PreloadWorkloadTest {
    private static final ServerResponse ABSENT = new ServerResponse(404, 60, null, "not-found");
    private static final ServerResponse FAILED =
            new ServerResponse(503, 60, null, "quorum-not-met");

    private final @Nullable String[] contexts = new @Nullable String[2];
    private final PreloadWorkload loading =
            PreloadWorkload.ofValues(contexts, 4, false, key -> key);
    private final Workload client = loading.share();

    @Test
    void aKeyThatIsAbsentIsWritten() {
        answer(ClientOperation.read(0), ABSENT);
        answer(ClientOperation.write(0, null), new ServerResponse(204, 0, "c1", null));
        assertThat(contexts[0]).isEqualTo("c1");
        assertThat(loading.loaded()).isOne();
        assertThat(client.next()).isEqualTo(ClientOperation.read(1));
    }

    @Test
    void aKeyThatHoldsAValueOfTheLengthIsLeftAsItIs() {
        answer(ClientOperation.read(0), new ServerResponse(200, 4, "c1", null));
        assertThat(contexts[0]).isEqualTo("c1");
        assertThat(client.next()).isEqualTo(ClientOperation.read(1));
    }

    @Test
    void siblingsAndOtherLengthsAreCoveredByAWrite() {
        answer(ClientOperation.read(0), new ServerResponse(300, 4, "c1", null));
        answer(ClientOperation.write(0, "c1"), new ServerResponse(204, 0, "c2", null));
        answer(ClientOperation.read(1), new ServerResponse(200, 5, "c3", null));
        answer(ClientOperation.write(1, "c3"), new ServerResponse(204, 0, "c4", null));
        assertThat(contexts).containsExactly("c2", "c4");
        assertThat(client.next()).isNull();
    }

    @Test
    void aWriteThatFailedBeginsAgainWithARead() {
        answer(ClientOperation.read(0), ABSENT);
        answer(ClientOperation.write(0, null), FAILED);
        assertThat(client.next()).isEqualTo(ClientOperation.read(0));
    }

    @Test
    void aKeyIsGivenUpAfterTheLastAttempt() {
        for (int attempt = 0; attempt < PreloadWorkload.MAX_ATTEMPTS; attempt++) {
            assertThat(loading.givenUp()).isZero();
            answer(ClientOperation.read(0), FAILED);
        }
        assertThat(loading.givenUp()).isOne();
        assertThat(client.next()).isEqualTo(ClientOperation.read(1));
    }

    @Test
    void keysThatNobodyWroteAreWrittenAtOnceAndReadOnlyAfterAFailure() {
        Workload fresh = PreloadWorkload.ofValues(contexts, 4, true, key -> key).share();
        assertThat(fresh.next()).isEqualTo(ClientOperation.write(0, null));
        fresh.answered(ClientOperation.write(0, null), FAILED);
        assertThat(fresh.next()).isEqualTo(ClientOperation.read(0));
        fresh.answered(ClientOperation.read(0), new ServerResponse(200, 4, "c1", null));
        assertThat(fresh.next()).isEqualTo(ClientOperation.write(1, null));
    }

    @Test
    void clientsShareTheKeys() {
        Workload other = loading.share();
        assertThat(client.next()).isEqualTo(ClientOperation.read(0));
        assertThat(other.next()).isEqualTo(ClientOperation.read(1));
    }

    private void answer(ClientOperation expected, ServerResponse answer) {
        ClientOperation operation = Objects.requireNonNull(client.next());
        assertThat(operation).isEqualTo(expected);
        client.answered(operation, answer);
    }
}
