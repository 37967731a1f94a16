package coterie.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Lock;
import coterie.client.StrongBucket;
import coterie.client.Transaction;
import coterie.client.Versioned;
import coterie.config.SettingSources;
import coterie.verify.Canary;
import coterie.verify.VerificationResults;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Java client against real nodes. */
class JavaClientTest {

    @TempDir private static Path directory;
    @AutoClose private static ClusterHere cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new ClusterHere(directory, 3, new SettingSources());
    }

    @Test
    void siblingsAreMergedAndTheNextWriteReplacesThem() {
        Bucket<BigDecimal> sums =
                cluster.client().bucket("sums", Codec.json(BigDecimal.class), BigDecimal::add);
        String key = "../ü 100%+/";
        Versioned<BigDecimal> nothing = sums.get(key).join();
        sums.add(key, new BigDecimal("0.10000000000000000001")).join();
        sums.add(key, BigDecimal.ONE).join();
        sums.delete(nothing).join();

        Versioned<BigDecimal> written = sums.update(key, sum -> sum.orElseThrow().negate()).join();

        assertThat(sums.get(key).join().value())
                .contains(new BigDecimal("-1.10000000000000000001"));
        assertThat(sums.keys("../ü 100%", null).join().keys()).containsExactly(key);
        sums.delete(written).join();
        assertThat(sums.get(key).join().value()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"application/json", "text/plain; charset=ISO-8859-1", "a/b"})
    void siblingsKeepTheirBytesInEachForm(String type) {
        Codec<String> codec = new Codec<>(type, Codec.TEXT.encoder(), Codec.TEXT.decoder());
        Bucket<String> joined = cluster.client().bucket("forms", codec, String::concat);
        String value = " [{\"ü\": 1.0}]\n";
        joined.add(type, value).join();
        joined.add(type, value).join();
        assertThat(joined.get(type).join().value()).contains(value + value);
    }

    @Test
    void concurrentUpdatesOfAStrongKeyAllCount() {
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
    void aTransactionCommitsOnceAndALateHolderOfALockIsFenced() {
        Coterie client = cluster.client();
        StrongBucket<String> bank = client.strongBucket("bank", Codec.TEXT);
        bank.put("100%", "coin").join();
        List<Versioned<String>> seen = bank.snapshot("100%", "bob").join();
        Transaction move =
                client.transaction().delete(bank, seen.get(0)).put(bank, seen.get(1), "coin");

        assertThat(move.commit().join()).isEqualTo(move.commit().join());
        assertThat(bank.snapshot("100%", "bob").join())
                .extracting(Versioned::value)
                .containsExactly(Optional.empty(), Optional.of("coin"));
        assertThatThrownBy(client.transaction().check(bank, seen.get(1)).commit()::join)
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
    void aKeyThatIsReadInTheWrongKeySpacePointsToTheOther() {
        cluster.run(0, "put", "only-strong", "k", "v", "--strong").printed();
        cluster.run(0, "put", "only-ordinary", "k", "v").printed();

        assertThat(cluster.run(0, "get", "only-strong", "k").err())
                .contains("under /v1/strong or with --strong");
        assertThat(cluster.run(0, "get", "only-ordinary", "k", "--strong").err())
                .contains("under /v1/kv or without --strong");
    }

    @Test
    void theExampleOfTheReadmeRunsAsJava17() throws Exception {
        String readme = Files.readString(Path.of(System.getProperty("coterie.root"), "README.md"));
        String example =
                readme.replaceFirst("(?s).*?```java\n(.*?)```.*", "$1")
                        .replaceAll("http://127.0.0.1:810\\d", cluster.url(0));
        Path source = Files.writeString(directory.resolve("Example.java"), example);
        Process java =
                new ProcessBuilder(
                                ProcessHandle.current().info().command().orElseThrow(),
                                "-XX:TieredStopAtLevel=1",
                                "-Xlog:disable",
                                "-Xlog:all=error:stderr",
                                "--source",
                                "17",
                                "-cp",
                                System.getProperty("java.class.path"),
                                source.toString())
                        .redirectErrorStream(true)
                        .start();
        assertThat(java.getInputStream()).hasContent("Optional[42]");
    }

    @Test
    void verifyFindsASoundClusterGoodAndLeavesNoKey() {
        assertThat(
                        cluster.run(0, "verify", "--duration", "3s")
                                .printed()
                                .lines()
                                .filter(line -> line.startsWith("ok ")))
                .hasSize(4);
        assertThat(cluster.run(0, "keys", "coterie-verify", "--strong").printed()).isEmpty();
        assertThat(cluster.run(0, "export", "coterie-verify").printed()).isEmpty();
    }

    @Test
    void verifyFindsWhatWasTakenAwayBehindItsBack() {
        Canary canary = new Canary(cluster.client(), "robbed", true);
        canary.load(500, () -> canary.findings().checks() < 200);
        List<String> keys = cluster.run(0, "keys", "robbed").printed().lines().toList();
        keys.forEach(key -> cluster.run(0, "delete", "robbed", key, "--session").printed());
        cluster.run(0, "keys", "robbed", "--strong")
                .printed()
                .lines()
                .forEach(key -> cluster.run(0, "delete", "robbed", key, "--strong").printed());
        cluster.run(0, "put", "robbed", keys.getFirst(), "[]", "--n", "1").printed();

        VerificationResults findings = canary.conclude(Duration.ZERO);

        assertThat(findings.areGood()).isFalse();
        assertThat(findings.lines()).filteredOn(line -> line.startsWith("BROKEN")).hasSize(4);
    }

    @Test
    void verifyVouchesForNothingWhereNoWriteSucceeds() {
        Canary canary =
                new Canary(cluster.client().with("Content-Encoding", "gzip"), "refused", true);
        canary.load(500, () -> canary.findings().checks() < 50);
        assertThat(canary.conclude(Duration.ZERO).lines())
                .filteredOn(line -> line.startsWith("UNKNOWN"))
                .hasSize(3);
    }
}
