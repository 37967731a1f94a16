package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Nothing is silently changed or taken for absent. */
class ExactnessTest {
    private static final String AMOUNT = "1234.123456789012345678";
    private static final String NOT_FOUND = "{'type':'urn:coterie:problem:not-found',";

    record Numbers(double d, Float f, int i, Long l, short s, BigInteger b, BigDecimal exact) {}

    @AutoClose private final MockNode node = new MockNode();

    @AutoClose private final Coterie client = node.builder().timeout(Duration.ofDays(1)).build();

    private final Bucket<Numbers> bucket =
            client.bucket("b", Codec.json(Numbers.class), (a, b) -> a);
    private final StrongBucket<Numbers> strong =
            client.strongBucket("b", Codec.json(Numbers.class));

    ExactnessTest() throws IOException {}

    private void store(String json) {
        node.documents.put("/v1/kv/b/k", json);
        node.documents.put("/v1/strong/b/k", json);
        node.documents.put("/v1/snapshot", "{'keys':[{'json':" + json + "}]}");
    }

    private static void assertAllFail(String message, CompletableFuture<?>... calls) {
        assertThat(calls)
                .allSatisfy(call -> assertThatThrownBy(call::join).hasMessageContaining(message));
    }

    @Test
    void onlyA404AboutTheKeyMeansAbsent() {
        node.status = 404;
        store(NOT_FOUND + "'detail':'there is no path'}");
        Versioned<Numbers> seen = new Versioned<>("k", Optional.empty(), null);
        assertAllFail(
                "there is no path",
                bucket.get("k"),
                bucket.expiresAt("k"),
                bucket.touch("k", Duration.ofDays(1)),
                strong.get("k"),
                client.maps("b").get("k"));
        assertAllFail("there is no path", bucket.watch(seen), strong.watch(seen));

        store(NOT_FOUND + "'key':'k'}");
        assertThat(strong.get("k").join().value()).isEmpty();
    }

    @Test
    void anotherServersPageIsNotAnEmptyResult() {
        assertAllFail(
                "check the URL",
                bucket.keys("", null),
                bucket.deleteAll(),
                client.properties("other"),
                client.transaction().commit(),
                client.lock("l", "ann", Duration.ofHours(1)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'d':" + AMOUNT,
                "'d':9007199254740993",
                "'d':9007199254740993.0",
                "'d':36028797018963968",
                "'d':1.0000000000000001",
                "'d':0.123456789012345677",
                "'d':1e999",
                "'d':1e-999999999",
                "'f':16777217",
                "'l':1.0000000000000001",
                "'f':0.123456789",
                "'i':1.5",
                "'l':1.5",
                "'s':1.5",
                "'b':1.5"
            })
    void aRoundedNumberIsReadButNotWrittenBack(String field) {
        store("{" + field + "}");
        String message = "'k': " + field.substring(4) + " at /";
        Versioned<Numbers> seen = strong.get("k").join();
        Numbers value = seen.value().orElseThrow();
        StrongKey<Numbers> key = strong.key("k");

        assertAllFail(
                message,
                bucket.update("k", Optional::orElseThrow),
                strong.update("k", Optional::orElseThrow),
                client.transact(List.of(key), tx -> tx.put(key, tx.get(key).orElseThrow())));
        assertThatThrownBy(() -> client.batch().put(bucket, seen, value))
                .hasMessageContaining(message);
        assertThatThrownBy(() -> client.transaction().put(strong, seen, value))
                .hasMessageContaining(message);
        assertThat(node.count("PUT")).isZero();
    }

    @Test
    void anUpdateKeepsTheNumbersThatItsTypeCanHold() {
        store("{'d':1.50,'f':0.1,'i':2.0,'l':1e3,'exact':" + AMOUNT + "}");
        for (Class<?> type : List.of(Numbers.class, Map.class, JsonNode.class)) {
            assertThat(rewrite(Codec.json(type))).asString().contains(AMOUNT);
        }
        Object read = client.strongBucket("b", Codec.json(Object.class)).get("k").join().value();
        assertThat(read).asString().contains("exact=" + Double.valueOf(AMOUNT));
    }

    @ParameterizedTest
    @CsvSource({
        "d, 19.989999999999998, 19.99",
        "d, -1.0000000000000001e-01, -0.1",
        "d, 0.50000381469726562, 0.5000038146972656",
        "d, 0.50000381469726563, 0.5000038146972656",
        "d, 5e-324, 4.9E-324",
        "f, 19.9899998, 19.99",
        "f, 19.989999771118164, 19.99",
        "f, 19.989999999999998, 19.99"
    })
    void anotherRenderingOfTheSameNumberIsWrittenBack(String field, String stored, String written) {
        store("{'" + field + "':" + stored + "}");
        assertThat(rewrite(Codec.json(Numbers.class))).asString().contains(":" + written + ",");
    }

    @Test
    void anotherRenderingIsADoubleInAMapAndExactInATree() {
        store("{'d':19.989999999999998}");
        assertThat(rewrite(Codec.json(Map.class))).asString().endsWith(":19.99}");
        assertThat(rewrite(Codec.json(JsonNode.class))).asString().endsWith(":19.989999999999998}");
    }

    private <T> byte[] rewrite(Codec<T> codec) {
        client.bucket("b", codec, (a, b) -> a).update("k", Optional::orElseThrow).join();
        var written = client.strongBucket("b", codec).update("k", Optional::orElseThrow).join();
        return codec.encode(written.value().orElseThrow());
    }

    @JsonIgnoreProperties(ignoreUnknown = true)
    record User(
            int visits, Set<String> tags, @JsonInclude(JsonInclude.Include.NON_NULL) Instant seen) {
        @JsonProperty
        boolean isNew() {
            return visits == 0;
        }
    }

    @Test
    void aFieldThatTheTypeLacksIsReadButNotErased() {
        store("{'visits':1,'email':'ann@example.com'}");
        for (Codec<User> codec :
                List.of(
                        Codec.json(User.class),
                        Codec.<User>json(
                                new ObjectMapper(),
                                DocumentCodec.JSON.constructType(User.class)))) {
            Bucket<User> users = client.bucket("b", codec);
            StrongBucket<User> strongUsers = client.strongBucket("b", codec);
            StrongKey<User> key = strongUsers.key("k");
            Versioned<User> seen = users.get("k").join();
            User user = seen.value().orElseThrow();
            String message = "'k': User would drop or convert the string at /email";

            assertAllFail(
                    message,
                    users.update("k", Optional::orElseThrow),
                    strongUsers.update("k", Optional::orElseThrow),
                    client.transact(List.of(key), tx -> tx.put(key, tx.get(key).orElseThrow())));
            assertThatThrownBy(() -> users.put(seen, user).join()).hasMessageContaining(message);
            assertThatThrownBy(() -> client.batch().put(users, seen, user))
                    .hasMessageContaining(message);
        }
        assertThat(node.count("PUT")).isZero();
        assertThat(rewrite(Codec.json(User.class).discarding("email")))
                .asString()
                .doesNotContain("email");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{}",
                "{'seen':null}",
                "{ 'tags':['b','c','a'], 'new':true, 'visits':1.0 }",
                "{'seen':'2040-01-02T03:04:05.000+00:00'}"
            })
    void anotherNotationOrADerivedFieldDoesNotBlockAnUpdate(String stored) {
        store(stored);
        assertThat(rewrite(Codec.json(User.class))).isNotEmpty();
    }

    @Test
    void aWriteThatReplacesAReadKeepsItsContentType() {
        store("é");
        node.headers.put("Content-Type", "text/html; charset=ISO-8859-1");
        assertThat(rewrite(Codec.TEXT)).asString(UTF_8).isEqualTo("Ã©");
        rewrite(Codec.BYTES);
        rewrite(new Codec<>("own/type", Codec.TEXT.encoder(), Codec.TEXT.decoder()));
        StrongBucket<String> texts = client.strongBucket("b", Codec.TEXT);
        texts.put(texts.put(texts.get("k").join(), "a").join(), "b").join();

        String converted = "text/html; charset=utf-8";
        String stored = "text/html; charset=ISO-8859-1";
        assertThat(node.valuesOf("Content-Type"))
                .containsExactly(
                        converted,
                        converted,
                        stored,
                        stored,
                        "own/type",
                        "own/type",
                        converted,
                        converted);
    }

    @Test
    void aTransactionReadsTextInItsCharset() {
        node.documents.put(
                "/v1/snapshot",
                "{'keys':[{'contentType':'text/plain; charset=UTF-16LE','text':'Zoe'},{}]}");
        StrongKey<String> key = client.strongBucket("b", Codec.TEXT).key("k");
        // A single key would be read without a snapshot.
        client.transact(
                        List.of(key, key.bucket().key("other")),
                        tx -> {
                            assertThat(tx.get(key)).contains("Zoe");
                        })
                .join();
    }

    @Test
    void aSecondDocumentIsAnError() {
        store("{} {}");
        assertAllFail("a second JSON document", bucket.get("k"), strong.get("k"));
    }

    @Test
    void invalidTextIsNotReplaced() throws IOException {
        byte[] overlong = {'"', (byte) 0xC0, (byte) 0x80, '"'};
        for (Codec<String> codec : List.of(Codec.TEXT, Codec.json(String.class))) {
            assertThatThrownBy(() -> codec.decoder().apply(overlong))
                    .hasMessage("invalid UTF-8 at byte 1");
            assertThat(codec.decoder().apply(codec.encode("\uFFFD😀"))).isEqualTo("\uFFFD😀");
        }
        assertThatThrownBy(() -> Codec.TEXT.encode("a\uD800")).hasMessageContaining("index 1");
    }

    @Test
    void aBadValueFailsOnlyItsEntry() {
        String page = "{'entries':[{'key':'bad','text':'x'},{'key':'good','json':{}}]}";
        List.of("/v1/kv/b", "/v1/snapshot").forEach(path -> node.documents.put(path, page));
        for (List<Versioned<Numbers>> entries :
                List.of(
                        bucket.range(Range.partition(0)).join().entries(),
                        strong.snapshot("bad", "good").join())) {
            assertThatThrownBy(() -> entries.get(0)).hasMessageContaining("'bad'");
            assertThat(entries.get(1).value()).isPresent();
        }
    }

    @Test
    void anOddNumberFailsOnlyItsRegister() {
        store("{'registers':{'odd':1e99999999999,'price':1.50},'flags':['f']}");
        MapValue map = client.maps("b").get("k").join();
        assertThat(map.flag("f")).isTrue();
        assertThat(map.register("price", BigDecimal.class)).contains(new BigDecimal("1.50"));
        assertThat(map.registers().get("odd")).hasToString("1e99999999999");
        assertThatThrownBy(() -> map.register("odd", Double.class)).hasMessageContaining("'odd'");
    }

    @Test
    void aListedKeyThatIsNotUtf8CanBePassedBack() {
        String listed = "%FF+%2525💀%C3";
        node.documents.put("/v1/kv/b", "{'keys':['" + listed + "'],'next':'" + listed + "'}");
        KeyPage page = bucket.keys("", null).join();
        String key = page.keys().get(0);
        assertThat(page.next()).isEqualTo(key);
        bucket.keys("", key).join();
        assertThat(node.received)
                .anyMatch(
                        request -> ("prefix=&after=" + listed).equals(request.target().getQuery()));
        strong.delete(key).join();
        assertThat(node.received)
                .extracting(request -> request.target().toString())
                .contains("/v1/strong/b/%FF%2B%2525%F0%9F%92%80%C3");
        assertThat(strong.newJsonEntry(key).path("key").asString()).isEqualTo(listed);
    }

    @Test
    void aWrongArgumentIsNamed() {
        for (String key : List.of("\uD800", "\uDCC3\uDCA9")) {
            assertThatThrownBy(() -> strong.snapshot(key).join()).hasMessageContaining("surrogate");
        }
        for (String id : List.of("", "a\uDC80")) {
            assertThatThrownBy(() -> client.maps("b").update("k", map -> map.once(id)))
                    .isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> bucket.get(null).join()).hasMessage("the key or prefix is null");
        assertThatThrownBy(() -> Coterie.of(node.url() + "," + node.url()))
                .hasMessageContaining("each in its own string");
        assertThatThrownBy(() -> node.builder().timeout(Duration.ZERO))
                .hasMessageContaining("must be positive");
        assertThatThrownBy(() -> HttpClients.template(Request.of("GET", "v1/node")))
                .hasMessageContaining("must begin with /");
    }
}
