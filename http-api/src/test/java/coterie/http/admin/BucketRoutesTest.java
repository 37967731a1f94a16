package coterie.http.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.membership.log.ProposalResult;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.ring.RingChangeResult;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Setting and validating bucket properties. */
class BucketRoutesTest {

    private static final String DEFAULTS =
            "{\"n\":3,\"r\":\"quorum\",\"w\":\"quorum\",\"quorum\":\"strict\",\"conflict\":\"siblings\"}";

    @AutoClose private final ApiServer api = new ApiServer(4);

    @Test
    void putPropertiesAreReturnedAndTakeEffect() {
        String properties =
                "{\"n\":5,\"r\":1,\"w\":\"all\",\"quorum\":\"strict\",\"conflict\":\"last-write-wins\"}";
        RawClient.Response put = api.put("/v1/buckets/b", properties);
        assertThat(put.status()).isEqualTo(200);
        assertThat(put.text()).isEqualTo(properties);
        assertThat(api.request("GET", "/v1/buckets/b").text()).isEqualTo(properties);
        assertThat(api.request("GET", "/v1/buckets/c").text()).isEqualTo(DEFAULTS);
    }

    @Test
    void omittedPropertiesTakeTheirDefaults() {
        api.put("/v1/buckets/b", "{\"n\":5,\"w\":5}");
        assertThat(api.put("/v1/buckets/b", " {} ").text()).isEqualTo(DEFAULTS);
        assertThat(api.request("GET", "/v1/buckets/b").text()).isEqualTo(DEFAULTS);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '~',
            value = {
                "{\"N\":3};'N'",
                "{\"n\":\"3\"};n is",
                "{\"n\":3.5};n is",
                "{\"n\":null};n is null",
                "{\"n\":99999999999};n is 99999999999",
                "{\"r\":\"two\"};r is \"two\"",
                "{\"w\":[1]};w is [1]",
                "{\"quorum\":\"firm\"};sloppy or strict",
                "{\"overwrite\":1};true or false",
                "{\"ttl\":\"30m1h\"};30m1h",
                "{\"ttl\":\"1h30\"};1h30",
                "{\"ttl\":\"1M\"};1M",
                "{\"ttl\":\"36500d1s\"};1s to 36500d",
                "{\"quorum\":1};quorum is 1",
                "{\"conflict\":\"newest\"};siblings or last-write-wins",
                "{\"n\":3,\"n\":4};Duplicate",
                "{\"n\":3} {};not JSON",
                "{\"n\":;not JSON",
                "{\"n\":3;start marker at line: 1, column: 1",
                "[];object",
                "~~;object"
            })
    void invalidPropertyIsRejectedAndNamedInTheError(String body, String expectedDetail) {
        RawClient.Response response = api.put("/v1/buckets/b", body == null ? "" : body);
        assertThat(response.status()).isEqualTo(400);
        assertThat(response.json().get("type").asString()).endsWith(":bad-request");
        assertThat(response.json().get("detail").asString())
                .contains(expectedDetail)
                .doesNotContain("StreamReadFeature");
        assertThat(api.request("GET", "/v1/buckets/b").text()).isEqualTo(DEFAULTS);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "{\"n\":0};n 0",
                "{\"n\":10};n 10",
                "{\"n\":2,\"r\":3};r 3",
                "{\"w\":4};w 4",
                "{\"w\":0};w 0"
            })
    void outOfRangeNumbersAreRejectedAsInvalidQuorum(String body, String expectedDetail) {
        RawClient.Response response = api.put("/v1/buckets/b", body);
        assertThat(response.status()).isEqualTo(400);
        assertThat(response.json().get("type").asString()).endsWith(":invalid-quorum");
        assertThat(response.json().get("detail").asString()).contains(expectedDetail);
        assertThat(response.json().get("members").asInt()).isEqualTo(4);
    }

    @Test
    void oversizedBodyAndInvalidTimeoutNameOrParameterAreRejected() {
        assertThat(api.put("/v1/buckets/b", " ".repeat(5_000)).status()).isEqualTo(413);
        assertThat(api.put("/v1/buckets/b", "{}", "Coterie-Timeout-Ms: 0").status()).isEqualTo(400);
        assertThat(api.put("/v1/buckets/a%20b", "{}").status()).isEqualTo(400);
        assertThat(api.put("/v1/buckets/b?x=1", "{}").status()).isEqualTo(400);
    }

    @Test
    void failedProposalReportsWhetherItMayStillApply() {
        api.store.nextProposalResult = new ProposalResult.NotCommitted("no voter could propose");
        JsonNode notApplied = problem(503);
        assertThat(notApplied.get("type").asString()).endsWith(":quorum-not-met");
        assertThat(notApplied.get("outcome").asString()).isEqualTo("not-applied");
        assertThat(notApplied.get("required").asInt()).isEqualTo(2);
        assertThat(notApplied.at("/replicas/n3").asString()).isEqualTo("unreachable");
        api.store.nextProposalResult = new ProposalResult.Unknown();
        assertThat(problem(503).get("outcome").asString()).isEqualTo("unknown");
        api.store.nextProposalResult =
                new ProposalResult.Rejected(
                        new RingChangeResult.Rejected(
                                RingChangeResult.Reason.CONFLICT, "too many"));
        JsonNode rejected = problem(409);
        assertThat(rejected.get("type").asString()).endsWith(":conflict");
        assertThat(rejected.get("detail").asString()).isEqualTo("too many");
    }

    private JsonNode problem(int status) {
        RawClient.Response response = api.put("/v1/buckets/b", "{}");
        assertThat(response.status()).isEqualTo(status);
        return response.json();
    }

    private RawClient.Response patch(String body) {
        return api.send("PATCH", "/v1/buckets/b", body.replace('\'', '"'));
    }

    @Test
    void patchChangesOnlyTheNamedProperties() {

        patch("{'n':5,'ttl':'1h 30m','changes':'7d','quorum':'SLOPPY'}");
        long feedId = api.store.metadata().bucket("b").feedId();

        assertThat(
                        patch("{'r':5,'w':'All','overwrite':true,'quorum':null}")
                                .text()
                                .replace('"', '\''))
                .isEqualTo(
                        "{'n':5,'r':5,'w':'all','quorum':'strict','conflict':'siblings',"
                                + "'ttl':'90m','changes':'7d','overwrite':true}");
        assertThat(api.store.metadata().bucket("b").feedId()).isEqualTo(feedId);
        assertThat(patch("{'n':4}").text()).contains("400", "r 5 is not in 1 to 4");
        assertThat(patch("{'w':6}").text()).contains("400", "w 6 is not in 1 to 5");
        assertThat(patch("{'tll':null}").text()).contains("400", "'tll'");
    }

    @Test
    void aPartialResponseCanBeSentBack() {
        String response = patch("{'ttl':'1500ms','changes':'90d','overwrite':true}").text();
        String partial = response.replace("}", ",\"partial\":true}");

        assertThat(api.put("/v1/buckets/b", partial).text()).isEqualTo(response);
        assertThat(patch(partial).text()).isEqualTo(response);
    }
}
