package coterie.cli.endtoend.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Batch;
import coterie.client.BlockingCoterie;
import coterie.client.BlockingStrongBucket;
import coterie.client.Bucket;
import coterie.client.ChangeOptions;
import coterie.client.ChangePage;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.client.Lock;
import coterie.client.Options;
import coterie.client.PropertyChanges;
import coterie.client.Replicas;
import coterie.client.Request;
import coterie.client.StrongBucket;
import coterie.client.StrongKey;
import coterie.client.Transaction;
import coterie.client.TransactionScope;
import coterie.client.Versioned;
import coterie.config.SettingSources;
import coterie.verify.Canary;
import coterie.verify.VerificationResults;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Java client against real nodes. */
class JavaClientTest {

    @TempDir private static Path directory;
    @AutoClose private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new EmbeddedCluster(directory, 3, new SettingSources());
    }

    @Test
    void siblingsAreMergedAndNextWriteReplacesThem() {
        Bucket<BigDecimal> sums =
                cluster.client().bucket("sums", Codec.json(BigDecimal.class), BigDecimal::add);
        String key = "../ü 100%+/";
        Versioned<BigDecimal> absent = sums.get(key).join();
        sums.add(key, new BigDecimal("0.10000000000000000001")).join();
        sums.add(key, BigDecimal.ONE).join();
        sums.delete(absent).join();

        Versioned<BigDecimal> written = sums.update(key, sum -> sum.orElseThrow().negate()).join();

        assertThat(sums.get(key).join().value())
                .contains(new BigDecimal("-1.10000000000000000001"));
        assertThat(sums.keys("../ü 100%", null).join().keys()).containsExactly(key);
        sums.delete(written).join();
        assertThat(sums.get(key).join().value()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"application/json", "text/plain; charset=ISO-8859-1", "a/b"})
    void siblingsKeepTheirBytesForEachContentType(String type) {
        Codec<String> codec = new Codec<>(type, Codec.TEXT.encoder(), Codec.TEXT.decoder());
        Bucket<String> bucket = cluster.client().bucket("forms", codec, String::concat);
        String value = " [{\"ü\": 1.0}]\n";
        bucket.add(type, value).join();
        bucket.add(type, value).join();
        assertThat(bucket.get(type).join().value()).contains(value + value);
    }

    @Test
    void noConcurrentUpdateOfStrongKeyIsLost() {
        StrongBucket<Integer> counters =
                cluster.client().strongBucket("counters", Codec.json(Integer.class));
        Stream.generate(() -> counters.update("k", count -> count.orElse(0) + 1))
                .limit(12)
                .toList()
                .forEach(CompletableFuture::join);
        Versioned<Integer> read = counters.get("k").join();
        assertThat(read.value()).contains(12);
        counters.delete(read).join();
        assertThatThrownBy(counters.put(read, 0)::join).hasMessageContaining("precondition-failed");
    }

    @Test
    void everyEmptyResultOfAStrongKeyFitsTheNextWrite() {
        Coterie client = cluster.client();
        client.updateProperties("slots", PropertyChanges.NONE.changeFeed(Duration.ofHours(1)))
                .join();
        BlockingStrongBucket<Integer> slots =
                client.blocking().strongBucket("slots", Codec.json(Integer.class));
        Versioned<Integer> deleted = slots.delete(slots.put("k", 1));
        assertThat(deleted.version()).isNotNull();
        client.transaction().put(slots.async(), slots.delete(deleted), 2).commit().join();
        assertThatThrownBy(() -> slots.put(deleted, 3)).hasMessageContaining("precondition-failed");

        Versioned<Integer> seen = slots.get("k");
        ChangePage<Integer> page = slots.changes(ChangePage.NOW);
        slots.delete(seen);
        while (page.events().stream().allMatch(event -> event.value().isPresent())) {
            page =
                    slots.changes(
                            page.cursor(), ChangeOptions.DEFAULT.waiting(Duration.ofMinutes(3)));
        }
        slots.delete(slots.put(page.events().getLast(), 4));
        slots.put(slots.watch(seen), 5);

        client.strongBucket("slots", Codec.TEXT).put("k", "null").join();
        assertThat(slots.update("k", old -> old.orElse(6)).value()).contains(6);
    }

    @Test
    void transactionCommitsOnceAndStaleLockHolderIsFenced() {
        Coterie client = cluster.client();
        StrongBucket<String> bank = client.strongBucket("bank", Codec.TEXT);
        bank.put("100%", "coin").join();
        List<Versioned<String>> snapshot = bank.snapshot("100%", "bob").join();
        Transaction transfer =
                client.transaction()
                        .delete(bank, snapshot.get(0))
                        .put(bank, snapshot.get(1), "coin");

        assertThat(transfer.commit().join()).isEqualTo(transfer.commit().join());
        assertThat(bank.snapshot("100%", "bob").join())
                .extracting(Versioned::value)
                .containsExactly(Optional.empty(), Optional.of("coin"));
        assertThatThrownBy(client.transaction().check(bank, snapshot.get(1)).commit()::join)
                .hasMessageContaining("precondition-failed");

        Lock first = client.lock("audit", "ann", Duration.ofMinutes(1)).join();
        first.renew().join();
        first.release().join();
        client.lock("audit", "bob", Duration.ofMinutes(1))
                .join()
                .fenced()
                .strongBucket("bank", Codec.TEXT)
                .put("k", "new")
                .join();
        assertThatThrownBy(first.fenced().strongBucket("bank", Codec.TEXT).put("k", "old")::join)
                .hasMessageContaining("fenced");
        assertThat(
                        cluster.run(
                                        0,
                                        "put",
                                        "bank",
                                        "k",
                                        "old",
                                        "--strong",
                                        "--fence",
                                        "audit=" + first.token())
                                .err())
                .contains("fenced");
        assertThat(
                        cluster.run(
                                        0,
                                        "get",
                                        "bank",
                                        "k",
                                        "--strong",
                                        "--fence",
                                        "audit=" + first.token())
                                .err())
                .contains("fenced");
    }

    @Test
    void readInWrongKeySpaceSuggestsTheOtherKeySpace() {
        cluster.run(0, "put", "only-strong", "k", "v", "--strong").assertSuccess();
        cluster.run(0, "put", "only-ordinary", "k", "v").assertSuccess();

        assertThat(cluster.run(0, "get", "only-strong", "k").err())
                .contains("under /v1/strong or with --strong");
        assertThat(cluster.run(0, "get", "only-ordinary", "k", "--strong").err())
                .contains("under /v1/kv or without --strong");
    }

    @Test
    @Tag("ci")
    void theFirstProgramOfTheGuideRuns() throws Exception {
        String guide =
                Files.readString(
                        Path.of(System.getProperty("coterie.root"), "docs/java-client.md"));
        String example =
                guide.replaceFirst("(?s).*?```java\n(.*?)```.*", "$1")
                        .replaceAll("http://127.0.0.1:810\\d", cluster.url(0));
        Path source = Files.writeString(directory.resolve("Example.java"), example);
        Process java =
                new ProcessBuilder(
                                ProcessHandle.current().info().command().orElseThrow(),
                                "-XX:TieredStopAtLevel=1",
                                "-Xlog:disable",
                                "-Xlog:all=error:stderr",
                                "-cp",
                                System.getProperty("java.class.path"),
                                source.toString())
                        .redirectErrorStream(true)
                        .start();
        assertThat(java.getInputStream()).hasContent("Optional[42]");
    }

    @Test
    @Tag("ci")
    void verifyPassesOnHealthyClusterAndDeletesItsKeys() {
        assertThat(
                        cluster.run(0, "verify", "--checks=150", "--duration=1h")
                                .assertSuccess()
                                .lines()
                                .filter(line -> line.startsWith("ok ")))
                .hasSize(5);
        assertThat(cluster.run(0, "keys", "coterie-verify", "--strong").assertSuccess()).isEmpty();
        assertThat(cluster.run(0, "export", "coterie-verify").assertSuccess()).isEmpty();
    }

    @Test
    void verifyDetectsKeysDeletedByAnotherClient() {
        Canary canary = new Canary(cluster.client(), "tampered", true, false, false);
        canary.runLoad(500, () -> canary.results().checkCount() < 200);
        List<String> keys = cluster.run(0, "keys", "tampered").assertSuccess().lines().toList();
        keys.forEach(key -> cluster.run(0, "delete", "tampered", key, "--session").assertSuccess());
        cluster.run(0, "keys", "tampered", "--strong")
                .assertSuccess()
                .lines()
                .forEach(key ->
                        cluster.run(0, "delete", "tampered", key, "--strong").assertSuccess());
        cluster.run(0, "put", "tampered", keys.getFirst(), "[]", "--n", "1").assertSuccess();

        VerificationResults results = canary.runFinalChecks(Duration.ZERO);

        assertThat(results.hasPassed()).isFalse();
        assertThat(results.reportLines()).filteredOn(line -> line.startsWith("BROKEN")).hasSize(5);
    }

    @Test
    void verifyReportsUnknownWhenNoWriteSucceeds() {
        Canary canary =
                new Canary(
                        cluster.client().with("Content-Encoding", "gzip"),
                        "refused",
                        true,
                        false,
                        false);
        canary.runLoad(500, () -> canary.results().checkCount() < 50);
        assertThat(canary.runFinalChecks(Duration.ZERO).reportLines())
                .filteredOn(line -> line.startsWith("UNKNOWN"))
                .hasSize(4);
    }

    @Test
    void aBatchIsSplitAndItsKeysCanBeListedAndDeleted() {
        Coterie client = cluster.client().with(Options.DEFAULT.session().w(Replicas.ALL));
        Bucket<String> bucket = client.bucket("many", Codec.TEXT, String::concat);
        Batch load = client.batch();
        IntStream.range(0, 1_100)
                .forEach(i -> load.add(bucket, (i % 2 == 0 ? "100% " : "odd") + i, "v" + i));
        load.sendOrFail().join();

        List<Batch.Result> read =
                client.batch()
                        .add(bucket, "odd1", "v1")
                        .get(bucket, "odd1")
                        .get(bucket, "none")
                        .get(bucket, "")
                        .send()
                        .join();
        assertThat(read.get(1).get(bucket).value()).contains("v1v1");
        assertThat(read.get(3).failure()).get().extracting(CoterieException::status).isEqualTo(400);
        client.batch()
                .put(bucket, read.get(1).get(bucket), "one")
                .delete(bucket, read.get(2).get(bucket))
                .sendOrFail()
                .join();
        assertThat(bucket.blocking().get("odd1").value()).contains("one");

        assertThat(bucket.blocking().keys("")).hasSize(1_100).isSorted();
        assertThat(bucket.blocking().deleteByPrefix("100%")).isEqualTo(550);
        assertThat(bucket.blocking().keys("")).hasSize(550).allMatch(key -> key.startsWith("odd"));
        assertThatThrownBy(() -> bucket.deleteByPrefix(""))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    @Tag("ci")
    void concurrentTransfersAllSucceedEvenThroughASessionClient() {
        Coterie client = cluster.client().with(Options.DEFAULT.session().r(2));
        BlockingStrongBucket<Integer> bank =
                client.blocking().strongBucket("transfers", Codec.json(Integer.class));
        StrongKey<Integer> ada = bank.key("ada");
        StrongKey<Integer> bob = bank.key("bob");
        Consumer<TransactionScope> transfer =
                tx -> {
                    tx.put(ada, tx.get(ada).orElse(0) - 1);
                    tx.put(bob, tx.get(bob).orElse(0) + 1);
                };
        try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
            IntStream.range(0, 40)
                    .forEach(_ ->
                            threads.execute(
                                    () -> client.blocking().transact(List.of(ada, bob), transfer)));
        }

        client.blocking().transact(List.of(ada), transfer);
        assertThat(bank.snapshot("ada", "bob"))
                .extracting(account -> account.value().orElseThrow())
                .containsExactly(-41, 41);
        assertThat(bank.deleteAll()).isEqualTo(2);
    }

    @Test
    @Tag("ci")
    void aLockRenewsItselfWhileAnotherOwnerWaitsAndReportsItsLoss() {
        Coterie client = cluster.client();
        CompletableFuture<Lock> waiting;
        CompletableFuture<CoterieException> loss = new CompletableFuture<>();
        try (Lock first = client.lock("renewed").ttl(Duration.ofSeconds(3)).acquire().join()) {
            waiting =
                    client.lock("renewed")
                            .ttl(Duration.ofSeconds(3))
                            .waitUpTo(Duration.ofMinutes(2))
                            .onLoss(loss::complete)
                            .acquire();
            assertThatThrownBy(() ->
                            BlockingCoterie.await(
                                    client.lock("renewed")
                                            .waitUpTo(Duration.ofSeconds(4))
                                            .acquire()))
                    .isInstanceOf(CoterieException.class)
                    .hasMessageStartingWith("locked");
            assertThat(first.isHeld()).isTrue();
        }
        Lock second = waiting.join();
        client.send(Request.of("DELETE", "/v1/locks/renewed?token=" + second.token()))
                .join()
                .successful();

        assertThat(loss.join().code()).isEqualTo("lost");
        assertThat(second.isHeld()).isFalse();
    }

    @Test
    void badRequestsFailAloneInAFlush() {
        try (Coterie client = Coterie.builder(cluster.url(0)).build()) {
            var texts = client.bucket("beside-bad", Codec.TEXT, String::concat);
            var maps = client.maps("bad");
            var flushed =
                    client.batch()
                            .add(texts, "a", "v")
                            .update(maps, "k", map -> map.increment("x".repeat(60_000), 1))
                            .add(texts, "", "v")
                            .add(texts, "x".repeat(60_000), "v")
                            .add(texts, "large", "v".repeat(9 << 20))
                            .add(texts, "b", "v")
                            .flush();

            assertThat(flushed.join())
                    .noneMatch(result -> result.isPending())
                    .map(result -> result.failure().map(CoterieException::status).orElse(204))
                    .containsExactly(204, 400, 400, 414, 413, 204);
        }
    }

    private CliResult batch(String text) throws IOException {
        return cluster.run(0, "batch", Files.writeString(directory.resolve("batch.json"), text));
    }

    @Test
    void batchAcceptsAllInputFormatsAndReportsInvalidLine() throws IOException {
        String get = "{\"op\":\"get\",\r\n\"bucket\":\"b\",\"key\":\"absent\"}";
        for (String form : List.of("{\"requests\":[\n%s,\n%s]}", "[\n%s,\n%s]", "\n%s\n\uFEFF%s")) {
            assertThat(batch(form.formatted(get, get)).assertSuccess().lines()).hasSize(2);
            CliResult partly = batch(form.formatted(get, "{\"op\":\"x\"}"));
            assertThat(partly.out()).contains("line 4");
            assertThat(partly.err()).contains("1 of 2 requests");
            assertThat(batch(form.formatted(get, "{\"json\":NaN}")).err())
                    .contains("line 4", "NaN")
                    .doesNotContain("Feature");
        }
        assertThat(batch("{\"requests\":[" + get + "],\"atomic\":true}").err())
                .contains("'atomic'");
        assertThat(batch("op,key\n").err()).contains("not JSON").doesNotContain("--key-field");
        assertThat(batch("").err()).contains("has no request");
    }

    @Test
    void dropRequiresConfirmationAndDeletesAllKeysAndProperties() throws Exception {
        Path requests =
                Files.writeString(
                        directory.resolve("requests.jsonl"),
                        """
                        {"op":"put","bucket":"dropped","key":"a1","text":"v"}
                        {"op":"put","bucket":"dropped","key":"b1","text":"v"}
                        {"op":"get","bucket":"dropped","key":"none"}
                        """);
        assertThat(cluster.run(0, "batch", requests).assertSuccess().lines()).hasSize(3);
        cluster.run(0, "put", "dropped", "s", "v", "--strong").assertSuccess();
        cluster.api(0)
                .request("PUT", "/v1/buckets/dropped", Map.of(), "{\"w\":3}".getBytes(UTF_8))
                .requireSuccess();
        InputStream in = System.in;
        try {
            System.setIn(new ByteArrayInputStream("n\n".getBytes(UTF_8)));
            assertThat(cluster.run(0, "drop", "dropped").err()).contains("cancelled");
            System.setIn(new ByteArrayInputStream("y\n".getBytes(UTF_8)));
            assertThat(cluster.run(0, "drop", "dropped", "--prefix", "a").assertSuccess())
                    .contains("1 ordinary, 0 strong");
        } finally {
            System.setIn(in);
        }
        assertThat(cluster.run(0, "drop", "dropped", "--prefix", "", "--yes").status())
                .isEqualTo(2);
        assertThat(cluster.api(0).bucketProperties("dropped").path("w").asString()).isEqualTo("3");

        assertThat(cluster.run(0, "drop", "dropped", "--yes").assertSuccess())
                .contains("1 ordinary, 1 strong");

        assertThat(cluster.api(0).bucketProperties("dropped").path("w").asString())
                .isEqualTo("quorum");
        assertThat(cluster.run(0, "export", "dropped").assertSuccess()).isEmpty();
        CliResult failed = cluster.run(0, "batch", requests, "--w", "9");
        assertThat(failed.status()).isEqualTo(1);
        assertThat(failed.err()).contains("2 of 3 requests");
    }
}
