package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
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
    @AutoClose private final Coterie client = node.builder().attempts(2).build();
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

    @ParameterizedTest
    @CsvSource({
        "default, HEAD PUT HEAD DELETE",
        "one attempt, PUT DELETE",
        "without resends, PUT DELETE",
        "plain rotation, PUT DELETE"
    })
    void anOverwriteOrDeleteReadsFirstOnlyIfItMayBeResent(String kind, String methods) {
        Coterie.Builder builder = node.builder();
        try (Coterie view =
                switch (kind) {
                    case "one attempt" -> builder.attempts(1).build();
                    case "without resends" ->
                            builder.build().with(Options.DEFAULT.withoutResends());
                    case "plain rotation" -> builder.plainRotation().build();
                    default -> builder.build();
                }) {
            bucket.withClient(view).overwrite("k", "v").join();
            bucket.withClient(view).delete("k").join();
        }
        assertThat(node.received)
                .map(MockNode.Received::line)
                .filteredOn(line -> line.contains("/kv/"))
                .map(line -> line.substring(0, line.indexOf(' ')))
                .containsExactly(methods.split(" "));
        assertThat(node.valuesOf("Coterie-Overwrite")).hasSize(kind.equals("default") ? 0 : 2);
    }

    @Test
    void resultsSayWhetherAWriteWasResent() {
        node.documents.put("/v1/batch", "{'status':204}");
        Batch batch = client.batch().add(bucket, "k", "v");
        dropFirstWrite();
        assertThat(batch.send().join()).allMatch(Batch.Result::resent);
        assertThat(batch.add(bucket, "k", "v").send().join())
                .hasSize(1)
                .noneMatch(Batch.Result::resent);
        dropFirstWrite();
        assertThat(bucket.blocking().tracked(view -> view.delete("k")).resent()).isTrue();
        assertThat(bucket.blocking().tracked(view -> view.delete("k")).resent()).isFalse();
    }

    @Test
    void withoutResendsAnUnknownOutcomeIsAFailure() {
        Coterie view = client.with(Options.DEFAULT.withoutResends().w(2));
        dropFirstWrite();
        assertThat(view.batch().add(bucket, "k", "v").send().join().get(0).failure()).isPresent();
        dropFirstWrite();
        assertThatThrownBy(view.maps("b").update("k", map -> map.enable("a").once())::join)
                .hasMessageContaining("unreachable");
        assertThat(node.count("POST")).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"'n1,n2', seen", "'n1,n4(for n2)',"})
    void deletesAndRemovalsUseOnlyAContextFromEnoughPrimaries(String replicas, String context) {
        node.headers.put("Coterie-Replicas", replicas);
        node.headers.put("Coterie-Quorum-Met", "2/2");
        bucket.delete("k").join();
        client.maps("b").update("k", map -> map.remove("items", "tea").once()).join();
        assertThat(node.received)
                .filteredOn(request -> !request.line().startsWith("HEAD"))
                .extracting(request -> request.headers().getFirst("Coterie-Context"))
                .containsExactly(context, context);
    }

    @Test
    void aBatchResendsAWriteWithoutTheReadBeforeIt() {
        node.respondWith("200 {'status':200}", "drop", "200 {'status':204}");
        assertThat(client.batch().get(bucket, "k").add(bucket, "k", "v").sendOrFail().join())
                .map(Batch.Result::resent)
                .containsExactly(false, true);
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
        node.documents.put("/v1/locks/l", "{'token':1}");
        Lock lock = client.lock("l", "ann", Duration.ofHours(1)).join();
        dropFirstWrite();
        lock.renew().join();
        assertThat(node.count("PUT")).isEqualTo(2);
        dropFirstWrite();
        lock.release().join();
        assertThat(node.count("DELETE")).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"add", "map", "raw map", "batch"})
    void eachCallHasANewIdWhoseNumberRisesOnlyAfterAnUnknownOutcome(String kind) {
        node.documents.put("/v1/batch", "{'status':204}");
        node.respondWith("drop", "429", "504");
        try (Coterie view = node.builder().build().with("coterie-attempt", "0123456789abcdef.7")) {
            for (int call = 0; call < 2; call++) {
                CompletableFuture<?> write =
                        switch (kind) {
                            case "add" -> bucket.withClient(view).add("k", "v");
                            case "map" ->
                                    view.maps("b").update("k", map -> map.enable("a").once("id"));
                            case "batch" ->
                                    view.batch()
                                            .add(bucket.withClient(view), "k", "v")
                                            .sendOrFail();
                            default ->
                                    view.send(
                                            bucket.request("POST", "k")
                                                    .with("Coterie-Request-Id", "id"));
                        };
                write.join();
            }
        }
        List<String> tags = node.valuesOf("Coterie-Attempt");
        String id = tags.get(0).substring(0, 16);
        assertThat(tags).hasSize(5).startsWith(id + ".1", id + ".2", id + ".2", id + ".3");
        assertThat(tags.get(4)).matches("[0-9a-f]{16}\\.1").doesNotStartWith(id);
    }
}
