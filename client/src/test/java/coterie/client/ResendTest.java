package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which writes are sent again after their connection has broken. */
class ResendTest {
    @AutoClose private final MockNode node = new MockNode();
    @AutoClose private final Coterie client = Coterie.builder(node.url()).attempts(2).build();
    private final Bucket<String> bucket = client.bucket("b", Codec.TEXT, String::concat);

    ResendTest() throws IOException {}

    private void dropFirstWrite() {
        AtomicBoolean hasDropped = new AtomicBoolean();
        node.drops = line -> line.matches("(PUT|POST|DELETE).*") && !hasDropped.getAndSet(true);
    }

    @ParameterizedTest
    @CsvSource({
        "put, siblings, true",
        "add, siblings, true",
        "delete seen, siblings, true",
        "overwrite, siblings, true",
        "delete, siblings, true",
        "batch, siblings, true",
        "put, last-write-wins, false",
        "delete, last-write-wins, false",
        "batch, last-write-wins, false",
        "batch overwrite, siblings, false",
        "increment, siblings, false",
        "raw, siblings, false"
    })
    void aWriteIsResentOnlyIfItCannotReplaceANewerOneOrCountTwice(
            String kind, String conflict, boolean isResent) {
        node.documents.put("/v1/buckets/b", "{'conflict':'" + conflict + "'}");
        node.documents.put("/v1/batch", "{'status':204}");
        dropFirstWrite();
        Versioned<String> seen = new Versioned<>("k", Optional.of("old"), "seen");
        CompletableFuture<?> write =
                switch (kind) {
                    case "put" -> bucket.put(seen, "v");
                    case "add" -> bucket.add("k", "v");
                    case "delete seen" -> bucket.delete(seen);
                    case "overwrite" -> bucket.overwrite("k", "v");
                    case "delete" -> bucket.delete("k");
                    case "batch" -> client.batch().put(bucket, seen, "v").sendOrFail();
                    case "batch overwrite" ->
                            client.batch().overwrite(bucket, "k", "v").sendOrFail();
                    case "increment" -> client.maps("b").update("k", map -> map.increment("n", 1));
                    default -> client.send(bucket.request("PUT", "k"));
                };

        assertThat(write.handle((value, failure) -> failure == null).join()).isEqualTo(isResent);
        assertThat(node.received)
                .noneMatch(
                        request -> "true".equals(request.headers().getFirst("Coterie-Overwrite")));
    }

    @Test
    void aBatchIsNotResentIfItsReadWouldSeeItsLaterWrite() {
        dropFirstWrite();
        client.batch().get(bucket, "k").add(bucket, "k", "v").send().join();
        assertThat(node.count("POST")).isOne();
    }

    @Test
    void aRejectionInAResentBatchLeavesTheOutcomeUnknown() {
        node.documents.put("/v1/batch", "{'status':409,'problem':{}}");
        dropFirstWrite();
        assertThat(
                        client.batch()
                                .add(bucket, "k", "v")
                                .send()
                                .join()
                                .get(0)
                                .failure()
                                .orElseThrow())
                .matches(failure -> failure.status() == 409 && failure.mayHaveApplied());
    }

    @Test
    void theRenewalAndTheReleaseOfALockAreResent() {
        Lock lock = client.lock("l", "ann", Duration.ofHours(1)).join();
        dropFirstWrite();
        lock.renew().join();
        assertThat(node.count("PUT")).isEqualTo(2);
        dropFirstWrite();
        lock.release().join();
        assertThat(node.count("DELETE")).isEqualTo(2);
    }
}
