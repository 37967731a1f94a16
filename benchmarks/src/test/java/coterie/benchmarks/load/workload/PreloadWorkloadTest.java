package coterie.benchmarks.load.workload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class PreloadWorkloadTest {
    private static final ServerResponse ABSENT = new ServerResponse(404, 60, null, "not-found");
    private static final ServerResponse FAILED =
            new ServerResponse(503, 60, null, "quorum-not-met");

    private final @Nullable String[] contexts = new @Nullable String[2];
    private final PreloadWorkload preload = new PreloadWorkload(contexts, 4, false, key -> key);
    private final Workload client = preload.forClient();

    @Test
    void aKeyThatIsAbsentIsWritten() {
        expectAndRespond(ClientOperation.read(0), ABSENT);
        expectAndRespond(ClientOperation.write(0, null), new ServerResponse(204, 0, "c1", null));
        assertThat(contexts[0]).isEqualTo("c1");
        assertThat(preload.loadedKeys()).isOne();
        assertThat(client.next()).isEqualTo(ClientOperation.read(1));
    }

    @Test
    void keyWithValueOfExpectedLengthIsNotWritten() {
        expectAndRespond(ClientOperation.read(0), new ServerResponse(200, 4, "c1", null));
        assertThat(contexts[0]).isEqualTo("c1");
        assertThat(client.next()).isEqualTo(ClientOperation.read(1));
    }

    @Test
    void siblingsAndValueOfWrongLengthAreOverwritten() {
        expectAndRespond(ClientOperation.read(0), new ServerResponse(300, 4, "c1", null));
        expectAndRespond(ClientOperation.write(0, "c1"), new ServerResponse(204, 0, "c2", null));
        expectAndRespond(ClientOperation.read(1), new ServerResponse(200, 5, "c3", null));
        expectAndRespond(ClientOperation.write(1, "c3"), new ServerResponse(204, 0, "c4", null));
        assertThat(contexts).containsExactly("c2", "c4");
        assertThat(client.next()).isNull();
    }

    @Test
    void failedWriteIsRetriedStartingWithRead() {
        expectAndRespond(ClientOperation.read(0), ABSENT);
        expectAndRespond(ClientOperation.write(0, null), FAILED);
        assertThat(client.next()).isEqualTo(ClientOperation.read(0));
    }

    @Test
    void keyIsSkippedAfterMaxAttempts() {
        for (int attempt = 0; attempt < PreloadWorkload.MAX_ATTEMPTS; attempt++) {
            assertThat(preload.failedKeys()).isZero();
            expectAndRespond(ClientOperation.read(0), FAILED);
        }
        assertThat(preload.failedKeys()).isOne();
        assertThat(client.next()).isEqualTo(ClientOperation.read(1));
    }

    @Test
    void keyInEmptyBucketIsReadOnlyAfterFailedWrite() {
        Workload emptyBucketClient = new PreloadWorkload(contexts, 4, true, key -> key).forClient();
        assertThat(emptyBucketClient.next()).isEqualTo(ClientOperation.write(0, null));
        emptyBucketClient.onResponse(ClientOperation.write(0, null), FAILED);
        assertThat(emptyBucketClient.next()).isEqualTo(ClientOperation.read(0));
        emptyBucketClient.onResponse(
                ClientOperation.read(0), new ServerResponse(200, 4, "c1", null));
        assertThat(emptyBucketClient.next()).isEqualTo(ClientOperation.write(1, null));
    }

    @Test
    void eachClientLoadsDifferentKey() {
        Workload otherClient = preload.forClient();
        assertThat(client.next()).isEqualTo(ClientOperation.read(0));
        assertThat(otherClient.next()).isEqualTo(ClientOperation.read(1));
    }

    private void expectAndRespond(ClientOperation expected, ServerResponse response) {
        ClientOperation operation = Objects.requireNonNull(client.next());
        assertThat(operation).isEqualTo(expected);
        client.onResponse(operation, response);
    }
}
