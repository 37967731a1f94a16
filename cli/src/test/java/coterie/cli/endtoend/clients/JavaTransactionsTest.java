package coterie.cli.endtoend.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.BlockingBucket;
import coterie.client.BlockingCoterie;
import coterie.client.BlockingStrongBucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.PropertyChanges;
import coterie.client.TransactionScope;
import coterie.client.Versioned;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java client's undeclared keys, {@code once} and kept expiries, against a real node. */
@Tag("ci")
class JavaTransactionsTest {

    private static final Codec<Integer> NUMBER = Codec.json(Integer.class);
    private static final Instant LATER = Instant.parse("2099-01-31T12:00:00.123Z");
    private static final Duration HOUR = Duration.ofHours(1);

    @TempDir private static Path directory;
    @AutoClose private static EmbeddedCluster cluster;

    @AutoClose private final BlockingCoterie client = cluster.client().blocking();

    private record Receipt(String item, int number) {}

    @BeforeAll
    static void start() throws Exception {
        cluster = new EmbeddedCluster(directory, 1, new SettingSources());
    }

    private static <T> T refuse(Optional<T> old) {
        throw new IllegalStateException("refused " + old);
    }

    @Test
    void aKeyThatIsOnlyReadIsACondition() {
        BlockingStrongBucket<Integer> bank = client.strongBucket("copies", NUMBER);

        Optional<Integer> copy =
                client.async()
                        .transact(tx -> {
                            int value = tx.get(bank.key("a")).orElse(0);
                            if (value == 0) {
                                bank.put("a", 1);
                            }
                            for (int i = 1; i < 128; i++) {
                                tx.put(bank.key("" + i), value);
                            }
                            return tx.get(bank.key("1"));
                        })
                        .join();

        assertThat(copy).contains(1).isEqualTo(bank.get("127").value());
    }

    @Test
    void aRepeatedCallReturnsTheFirstResult() {
        BlockingStrongBucket<Integer> bank = client.strongBucket("repeats", NUMBER);
        String once = "any \n/ü😀".repeat(100);
        Function<TransactionScope, Receipt> refusal = _ -> refuse(Optional.empty());

        assertThatThrownBy(() -> client.transact(once, Receipt.class, refusal))
                .hasMessageContaining("refused");
        assertThat(client.transact(once, Receipt.class, _ -> new Receipt("tea", 1)))
                .isEqualTo(client.async().transact(once, Receipt.class, refusal).join());
        assertThat(client.transact("null", Receipt.class, _ -> null)).isNull();
        assertThat(client.transact("null", Receipt.class, refusal)).isNull();
        for (String key : List.of("a", "b")) {
            Versioned<Integer> first = bank.async().update(key, once, _ -> 1).join();
            assertThat(bank.get(key)).isEqualTo(first);
            bank.put(first, 2);
            assertThat(bank.update(key, once, JavaTransactionsTest::refuse)).isEqualTo(first);
            assertThat(bank.get(key).value()).contains(2);
        }
    }

    @Test
    void aRecordHasTheDocumentedKeyAndTheChosenLifetime() throws Exception {
        Coterie view = client.async().withOnceBucket("ids").withOnceTtl(Duration.ofDays(7));
        view.transact("ü", Integer.class, _ -> 1).join();
        view.strongBucket("b", NUMBER).update("é%\udcff", "ü", _ -> 1).join();

        BlockingStrongBucket<Integer> ids = client.strongBucket("ids", NUMBER);
        for (String octets : List.of("transact\n", "update\nb\n4\n\303\251%\377")) {
            byte[] text = (octets + "\303\274").getBytes(ISO_8859_1);
            String key =
                    HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(text));
            assertThat(ids.get(key).value()).contains(1);
            assertThat(ids.expiresAt(key).orElseThrow())
                    .isAfter(Instant.now().plus(Duration.ofDays(6)));
        }
    }

    @Test
    void aStrongKeyKeepsItsExpiryOrItsLackOfOne() {
        client.updateProperties("strong", PropertyChanges.NONE.ttl(HOUR));
        BlockingStrongBucket<Integer> bank = client.strongBucket("strong", NUMBER);
        Map<String, Consumer<String>> changes =
                Map.of(
                        "update", key -> bank.update(key, _ -> 1),
                        "once", key -> bank.update(key, "id", _ -> 1),
                        "transact",
                                key -> client.transact(List.of(), tx -> tx.put(bank.key(key), 1)));

        changes.forEach((name, change) -> {
            bank.expiringAt(LATER).put(name + "-later", 0);
            bank.neverExpiring().put(name + "-never", 0);
            List.of(name + "-later", name + "-never", name + "-new").forEach(change);
            assertThat(bank.expiresAt(name + "-later")).as(name).contains(LATER);
            assertThat(bank.expiresAt(name + "-never")).as(name).isEmpty();
            assertThat(bank.expiresAt(name + "-new").orElseThrow()).isBefore(LATER);
        });
        bank.expiringAt(LATER).update("once-never", "another", _ -> 2);
        assertThat(bank.expiresAt("once-never")).contains(LATER);
    }

    @Test
    void siblingsKeepTheLatestExpiry() {
        client.updateProperties("plain", PropertyChanges.NONE.ttl(HOUR));
        BlockingBucket<Integer> plain = client.bucket("plain", NUMBER, Math::max);

        plain.update("k", _ -> 1);
        assertThat(plain.expiresAt("k").orElseThrow()).isBefore(LATER);
        plain.expiringAt(LATER).add("k", 2);
        plain.update("k", _ -> 3);
        assertThat(plain.expiresAt("k")).contains(LATER);
        plain.neverExpiring().add("k", 4);
        plain.update("k", _ -> 5);
        assertThat(plain.expiresAt("k")).isEmpty();
    }

    @Test
    void anUpdateKeepsARenewalThatHappensMeanwhile() {
        BlockingBucket<Integer> plain = client.bucket("renewed", NUMBER, Math::max);
        BlockingStrongBucket<Integer> strong = client.strongBucket("renewed", NUMBER);
        plain.expiring(HOUR).add("k", 1);
        strong.expiring(HOUR).put("k", 1);
        List<Optional<Instant>> renewals = new ArrayList<>();

        plain.update(
                "k",
                _ -> {
                    renewals.add(plain.touch("k", Duration.ofDays(1)));
                    return 2;
                });
        strong.update(
                "k",
                _ -> {
                    if (renewals.size() == 1) {
                        renewals.add(strong.touch("k", Duration.ofDays(1)));
                    }
                    return 2;
                });

        assertThat(renewals).containsExactly(plain.expiresAt("k"), strong.expiresAt("k"));
    }
}
