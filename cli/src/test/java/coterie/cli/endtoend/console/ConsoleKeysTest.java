package coterie.cli.endtoend.console;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.options.KeyParameters;
import coterie.cli.testkit.PartitionableCluster;
import coterie.client.Codec;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

/** Tests that the console displays and edits arbitrary stored keys and values safely. */
@Tag("ci")
class ConsoleKeysTest extends ConsoleFixture {

    private static final String XSS_PAYLOAD =
            "<script>document.title='ran'</script><img src=x onerror=alert(1)>";
    private static final String HEBREW = "שלום עולם";

    private void openKey(String bucket, String key) {
        open("keys");
        browser.press("carts");
        browser.awaitControl("ann");
        browser.type("Bucket", bucket);
        browser.press(key);
    }

    @Test
    void mergingSiblingsKeepsConcurrentWrite() throws IOException {
        put(
                "kv/lists/shopping",
                "application/json",
                "{\"json\": [\"tea\"], \"id\": 12345678901234567890.10}");
        put("kv/lists/shopping", "application/json", "[\"milk\", \"}\\\"\"]");
        openKey("lists", "shopping");
        browser.awaitText("2 siblings.*12345678901234567890.10");
        assertThat(browser.text("pre"))
                .isEqualTo(
                        "{\n  \"json\": [\n    \"tea\"\n  ],\n  \"id\": 12345678901234567890.10\n}");
        browser.press("Write the merge");
        assertThat(
                        browser.runScript(
                                "return document.querySelector('textarea').validity.valueMissing"))
                .isEqualTo(true);
        browser.type("New value", "[\"tea\",\"milk\"]");
        browser.assertAccessible("siblings");
        put("kv/lists/shopping", "application/json", "[ 98765432109876543210.0 ]\n");

        browser.press("Write the merge");

        browser.awaitText("Written. 2 siblings");
        assertThat(get("kv/lists/shopping"))
                .startsWith("300")
                .contains("[\"tea\",\"milk\"]")
                .doesNotContain("1234567890123");
        browser.press(
                "Keep only this, sibling " + (browser.text(".sibling").contains("98765") ? 1 : 2));
        browser.awaitText("Written. One value");
        assertThat(get("kv/lists/shopping")).isEqualTo("200 [ 98765432109876543210.0 ]\n");
    }

    @Test
    void aMapIsCreatedAndUpdatedWithoutRounding() throws IOException {
        put("kv/maps/home", "text/plain", "plain");
        openKey("maps", "home");
        browser.awaitText("One value");
        assertThat(browser.awaitControl("Update the map").isDisplayed()).isFalse();
        browser.press("Delete");
        browser.confirm();
        browser.awaitText("Deleted");

        browser.type("Field", "visits");
        browser.type("Operand", "9007199254740993");
        browser.press("Update the map");
        browser.awaitText("Updated. A map.*9007199254740993");
        browser.choose("Operation", "add");
        browser.type("Operand", XSS_PAYLOAD);
        browser.press("Update the map");
        browser.awaitText("onerror");
        browser.assertAccessible("map");

        assertThat(browser.hasControl("Write")).isFalse();
        assertThat(get("kv/maps/home"))
                .isEqualTo(
                        "200 {\"counters\":{\"visits\":9007199254740993},\"sets\":{\"visits\":[\""
                                + XSS_PAYLOAD
                                + "\"]}}");
    }

    @Test
    void aPartialWriteOrDeleteIsShown() {
        put("kv/partial/bob", "text/plain", "state");
        openKey("partial", "bob");
        browser.awaitText("One value");
        browser.runScript(
                """
                const original = fetch;
                window.fetch = async (path, request) => {
                  const response = await original(path, request);
                  const headers = new Headers(response.headers);
                  if (request.method === 'PUT') headers.set('Coterie-Partial', 'true');
                  if (request.method === 'DELETE') window.fetch = original;
                  headers.set('Coterie-Replicas', 'n4(for n1),n5(for n2)');
                  return Object.defineProperty(response, 'headers', {value: headers});
                };
                """);
        browser.press("Write");
        browser.awaitText("Written. Earlier values may remain.*One value");
        browser.press("Delete");
        browser.confirm();
        browser.awaitText("Deleted. Earlier values may remain");
    }

    @Test
    void aWriteSetsATimeToLive() {
        put("kv/sessions/ann", "text/plain", "state");
        openKey("sessions", "ann");
        browser.awaitText("One value");
        browser.type("Time to live", "soon");
        browser.press("Write");
        browser.awaitText("1s to 36500d");
        browser.type("Time to live", "30m");
        browser.press("Write");
        browser.awaitText("Written.*expires");
    }

    @Test
    void aCollectionIsListedInReverse() {
        for (int i = 10; i < 37; i++) {
            put("kv/log@/c/" + i, "text/plain", "v");
        }
        openKey("log@", "c/10");
        browser.type("Key prefix", "c/");
        browser.press("Highest key first");
        browser.awaitText("c/36.*c/35.*c/12");
        browser.press("More keys");
        browser.awaitText("c/36.*c/12.*c/11.*c/10");
    }

    @Test
    void urlRestoresAndHighlightsSelectedKey() {
        put("kv/linked/a%20b&c=%23%3F", "text/plain", "12345");
        openKey("linked", "a b&c=#?");
        browser.awaitText("One value");

        browser.open(String.valueOf(browser.runScript("return location.href")));

        browser.awaitText(
                "linked N = 3, R = quorum, W = quorum, strict, siblings.*a b&c=#\\? 5 B \\d.*One value.*12345");
        assertThat(
                        browser.runScript(
                                "return [...document.querySelectorAll('th [aria-current]')].map((a) => a.text).join()"))
                .isEqualTo("linked,a b&c=#?");
    }

    @Test
    void markupAndRightToLeftTextAreShownAsText() {
        put("kv/odd/%3Cb%3Ea%2F..%2Fb+100%25%FF", "text/html", XSS_PAYLOAD);
        put(
                "kv/odd/" + KeyParameters.percentEncode(HEBREW),
                "text/plain; charset=utf-8",
                HEBREW + " 1!");

        openKey("odd", "<b>a/../b+100%25%FF");
        browser.awaitText(Pattern.quote(XSS_PAYLOAD));
        assertThat(
                        browser.runScript(
                                "return document.querySelectorAll('main :is(script, img, b)').length"))
                .isEqualTo(0L);

        browser.press(HEBREW);
        browser.awaitText(HEBREW + " 1!");
        assertThat(
                        browser.runScript(
                                "return getComputedStyle(document.querySelector('pre')).direction"))
                .isEqualTo("rtl");
        browser.type("Key prefix", "<b>a/../b+");
        PartitionableCluster.await("the other key is gone", () -> !browser.hasControl(HEBREW));
        browser.awaitControl("<b>a/../b+100%25%FF");
    }

    @Test
    void aStoredPageRunsNoScriptInTheConsolesOrigin() {
        for (String space : List.of("kv", "strong")) {
            put(
                    space + "/pages/p",
                    "text/html",
                    "<title>unchanged</title>" + XSS_PAYLOAD.replace("alert(1)", "1"));

            browser.open(cluster.url(0) + "/v1/" + space + "/pages/p");

            assertThat(browser.runScript("return document.title + ' ' + origin"))
                    .isEqualTo("unchanged null");
            assertThat(browser.consoleErrors()).allMatch(error -> error.contains("sandbox"));
        }
    }

    @Test
    void aStrongKeyIsWrittenOnlyAtTheVersionThatWasShown() {
        open("keys");
        browser.press("accounts (strong)");
        browser.press("ada");
        String version =
                cluster.client().strongBucket("accounts", Codec.TEXT).get("ada").join().version();
        browser.awaitText("at version .?" + version);
        put("strong/accounts/ada", "text/plain", "70");
        browser.type("New value", "90");

        browser.press("Write");
        browser.awaitText("70 .*Another client changed the key");
        assertThat(get("strong/accounts/ada")).isEqualTo("200 70");

        browser.press("Write");
        browser.awaitText("Written");
        assertThat(get("strong/accounts/ada")).isEqualTo("200 90");
        browser.press("Delete");
        browser.confirm();
        browser.awaitText("Deleted");
        assertThat(get("strong/accounts/ada")).startsWith("404");
    }

    @Test
    void uneditedValueIsWrittenBackByteForByte() {
        put("kv/texts/mixed", "text/plain", "a\r\nb\nc\r");
        openKey("texts", "mixed");

        browser.press("Write");

        browser.awaitText("Written");
        assertThat(get("kv/texts/mixed")).isEqualTo("200 a\r\nb\nc\r");
    }

    @Test
    void trialWriteToRealBucketNeedsConfirmationAndKeepsExistingValue() {
        put("kv/real/tea", "text/plain", "precious");
        open("try");

        browser.type("Bucket", "real" + Keys.ENTER);
        browser.confirm();

        browser.awaitText("Written");
        assertThat(get("kv/real/tea")).startsWith("300").contains("precious");
    }

    @Test
    void theKeysWithTheTypedPrefixCanBeDropped() {
        put("kv/tidied/keep", "text/plain", "v");
        put("kv/tidied/old-1", "text/plain", "v");
        put("kv/tidied/old-2", "text/plain", "v");
        openKey("tidied", "keep");
        browser.type("Key prefix", "old-");
        PartitionableCluster.await(
                "only the prefix is listed",
                () -> browser.hasControl("old-1") && !browser.hasControl("keep"));

        browser.press("Drop these keys");
        browser.confirm();

        browser.awaitText("Deleted 2 keys");
        assertThat(get("kv/tidied/keep")).isEqualTo("200 v");
    }

    @Test
    void editingPropertiesKeepsAConcurrentChange() throws IOException {
        put("kv/tuned/k", "text/plain", "v");
        openKey("tuned", "k");
        browser.awaitText("One value");
        browser.press("Edit properties");
        browser.type("Default TTL", "1h30m");
        browser.choose("Overwrite", "true");
        browser.assertAccessible("properties");
        put("buckets/tuned", "application/json", "{\"r\":1}");

        browser.press("Save properties");

        browser.awaitText("In force on every member");
        assertThat(get("buckets/tuned"))
                .contains("\"r\":1", "\"ttl\":\"90m\"", "\"overwrite\":true");
    }
}
