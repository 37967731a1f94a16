package coterie.http.keys;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.register.Count;
import coterie.cluster.register.Increment;
import coterie.cluster.register.Version;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.ring.Key;
import coterie.storage.update.Observation;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Value;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Increments that return their result. */
class IncrementRoutesTest {

    private static final String PATH = "/v1/strong/b/k";
    private static final Key KEY = Key.of("b", new byte[] {'k'});

    private final FakeStrongKeys strong = new FakeStrongKeys();

    @AutoClose private final ApiServer api = new ApiServer(3, strong);

    private RawClient.Response post(String json, String... headers) {
        return api.send("POST", PATH, json.replace('\'', '"'), headers);
    }

    private RawClient.Response transact(String fields) {
        String json = "{'keys':[{'bucket':'b','key':'k'," + fields + "}]}";
        return api.put("/v1/transactions/t", json.replace('\'', '"'));
    }

    @Test
    void incrementReturnsTheSumAndTheFirstExpiry() {
        RawClient.Response first = post("{'increment':5}", "Coterie-Expires: 2099-01-01T00:00:00Z");
        RawClient.Response second = post("{'increment':-7}", "Coterie-TTL: none");

        assertThat(first.text()).isEqualTo("5");
        assertThat(second.status()).isEqualTo(200);
        assertThat(second.text()).isEqualTo("-2");
        assertThat(second.header("Content-Type")).isEqualTo("application/json");
        assertThat(second.header("Coterie-Expires")).startsWith("2099-01-01T");
        assertThat(second.header("ETag")).isEqualTo(api.request("GET", PATH).header("ETag"));
    }

    @Test
    void incrementWaitsForTheUpgradeToBeFinal() {
        api.store.startAt(ClusterVersion.PREVIOUS);

        for (RawClient.Response response :
                List.of(post("{'increment':1}"), transact("'increment':1"))) {
            assertThat(response.status()).isEqualTo(400);
            assertThat(response.text()).contains("finalize the upgrade");
        }
    }

    @Test
    void refusalNamesTheValueAndTheLimit() {
        post("{'increment':5}", "Coterie-Expires: 2099-01-01T00:00:00Z");

        RawClient.Response above = post("{'increment':1,'maximum':5}");
        assertThat(above.status()).isEqualTo(409);
        assertThat(above.json().get("type").asString()).endsWith(":out-of-range");
        assertThat(above.json().get("value").asLong()).isEqualTo(5);
        assertThat(above.text()).contains("'b/k' is 5, and 6 would be above the maximum of 5");
        assertThat(above.header("Coterie-Expires")).startsWith("2099-01-01T");
        assertThat(post("{'increment':-6,'minimum':0}").text())
                .contains("-1 would be below the minimum of 0");
        assertThat(post("{'increment':9223372036854775807}").text())
                .contains("9223372036854775812 would be above the maximum of 9223372036854775807");

        api.put(PATH, "five");
        assertThat(post("{'increment':1}").text())
                .contains(":conflict", "is not a signed 64-bit integer");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'maximum':1 | increment",
                "'increment':1.5 | 64-bit integer",
                "'increment':'1' | 64-bit integer",
                "'increment':{'n':1} | 64-bit integer",
                "'increment':9223372036854775808 | 64-bit integer",
                "'increment':1,'maximum':null | maximum",
                "'increment':1,'max':1 | max",
                "'increment':1,'json':1 | json",
                "'increment':1,'minimum':2,'maximum':1 | above the maximum of 1"
            })
    void invalidIncrementIsRejected(String fields, String detail) {
        for (RawClient.Response response : List.of(post("{" + fields + "}"), transact(fields))) {
            assertThat(response.status()).isEqualTo(400);
            assertThat(response.json().get("detail").asString()).contains(detail);
        }
        assertThat(strong.requests).isEmpty();
        assertThat(strong.transactions()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"If-Match: *", "If-None-Match: *", "Coterie-TTL: keep", "Coterie-W: 1"})
    void headerThatCannotActIsRejected(String header) {
        RawClient.Response response = post("{'increment':1}", header);

        assertThat(response.status()).isEqualTo(400);
        assertThat(response.text()).contains(header.substring(0, header.indexOf(':')));
    }

    @Test
    void storedMapUpdateWhoseResultCannotBeReadHasAnUnknownOutcome() {
        api.store.nextWrite =
                new WriteOutcome.Written(
                        CausalContext.EMPTY, api.store.receipt(2), null, 1, null, Observation.NONE);
        api.store.nextRead = Failure.Overloaded.OVERLOADED;

        RawClient.Response response =
                api.send(
                        "POST",
                        "/v1/kv/b/k",
                        "{\"increment\":{\"n\":1}}",
                        "Prefer: return=representation");

        assertThat(response.status()).isEqualTo(429);
        assertThat(response.json().get("outcome").asString()).isEqualTo("unknown");
    }

    @Test
    void partialMapUpdateSaysSoEvenIfItsResultIsReadCompletely() {
        api.store.nextWrite =
                new WriteOutcome.Written(
                        CausalContext.EMPTY,
                        api.store.receipt(2),
                        null,
                        1,
                        PartialRead.ONLY_FALLBACKS,
                        Observation.NONE);

        RawClient.Response response =
                api.send(
                        "POST",
                        "/v1/kv/b/k",
                        "{\"clear\":[\"n\"]}",
                        "Prefer: return=representation");

        assertThat(response.status()).isEqualTo(200);
        assertThat(response.header("Coterie-Partial")).isEqualTo("true");
        assertThat(response.header("Coterie-Partial-Read")).isEqualTo("only-fallbacks");
    }

    @Test
    void transactionReturnsItsSums() {
        strong.nextTransactionOutcomes.add(
                new TransactionOutcome.Committed(
                        new Version(1, 2), Map.of(KEY, new Count(8, Value.NEVER))));
        strong.nextTransactionOutcomes.add(
                new TransactionOutcome.Rejected(
                        KEY, new StrongOutcome.NotIncremented(new Count(8, Value.NEVER))));
        String fields = "'increment':3,'maximum':9,'expiresAt':'2099-01-01T00:00:00Z'";

        assertThat(transact(fields).json().get("keys"))
                .hasToString("[{\"bucket\":\"b\",\"key\":\"k\",\"json\":8}]");
        assertThat(transact(fields).text())
                .contains(":out-of-range", "\"key\":\"k\"", "\"value\":8");
        assertThat(strong.transactions().getFirst().parts())
                .singleElement()
                .satisfies(part -> {
                    assertThat(part.increment()).isEqualTo(new Increment(3, Long.MIN_VALUE, 9));
                    assertThat(part.newValue())
                            .isEqualTo(Increment.ZERO.expiringAt(4_070_908_800_000L));
                });
    }
}
