package coterie.cli.endtoend.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.ClusterHere;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The console's views, in a real browser on a real cluster. */
@Tag("ci")
class ConsoleTest extends ConsoleFixture {

    private JsonNode whereIs(String bucket, String key) {
        return ResponseJson.parse(
                cluster.api(0)
                        .get("/v1/cluster/preference-list?bucket=" + bucket + "&key=" + key)
                        .body());
    }

    private String sentenceOf(String key) {
        JsonNode where = whereIs("carts", key);
        return key
                + " is in partition "
                + where.get("partition")
                + ". Primaries: "
                + where.get("primaries")
                        .valueStream()
                        .map(JsonNode::asText)
                        .collect(Collectors.joining(" "));
    }

    @Test
    void theRingShowsWhereAKeyIsThatIsHoveredOrFocused() throws IOException {
        open("ring");
        browser.sees(
                "n4 default active 8 1 \\S+ test \\d+ [\\d.]+ MiB [\\d.]+ [MGT]iB.*all healthy");
        browser.type("Bucket", "carts");
        browser.sees("Not signed in · full access");
        browser.hover("bob");
        browser.sees(sentenceOf("bob"));
        browser.inspect("ring");

        String colours =
                "return new Set([...document.querySelectorAll('.ring path')]"
                        + ".map((one) => one.classList[0]).filter((name) => /c\\d/.test(name))).size";
        assertThat(browser.run(colours)).isEqualTo(4L);
        browser.press("Colour by zone");
        assertThat(browser.run(colours)).isEqualTo(1L);

        browser.control("Key").sendKeys(Keys.TAB);
        browser.sees(sentenceOf("ann"));

        browser.control("Partition").sendKeys(Keys.END, Keys.ARROW_RIGHT, Keys.ARROW_RIGHT);
        assertThat(browser.control("Partition").getDomAttribute("aria-valuetext"))
                .startsWith("Partition 1: n");
    }

    @Test
    void allOfThePageIsSmallAndComesFromItsNode() {
        open("protocols");
        browser.sees("Step 1 of");

        String all =
                "return [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')]";
        assertThat(
                        (Long)
                                browser.run(
                                        all
                                                + ".reduce((sum, one) => sum + one.encodedBodySize + 600, 0)"))
                .isBetween(30_000L, 250_000L);
        assertThat(browser.run(all + ".every((one) => one.name.startsWith(location.origin))"))
                .isEqualTo(true);
    }

    @Test
    void thePolicyLetsNoInlineCodeRun() {
        open("ring");

        browser.run(
                "try { document.body.setAttribute('onclick', 'window.ran = 1') } catch {} document.body.click()");

        assertThat(browser.run("return window.ran")).isNull();
        assertThat(browser.complaints()).isNotEmpty();
    }

    /** A key of which the node that serves the page is the first primary. */
    private String keyOfFirstNode(String prefix) {
        return IntStream.range(0, 1_000)
                .mapToObj(number -> prefix + number)
                .filter(key ->
                        whereIs("coterie-trial", key).at("/primaries/0").asText().equals("n1"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aTrialShowsWhatAReadRepairs() {
        open("try");
        browser.type("Key", keyOfFirstNode("coffee-"));
        browser.choose("Replicas (N)", "1");
        browser.press("Write");
        browser.sees("Written; responses from n1\\..*n1 store ok [\\d.]+ ms");

        browser.choose("Replicas (N)", "3");
        browser.choose("Read quorum (R)", "3");
        browser.press("Read");

        browser.sees(
                "Read cup 1; responses from.*n1 primary cup 1 cup 1 unchanged( n. primary nothing cup 1 repaired){2}");
    }

    @Test
    void aDeadNodeShowsInTrialsSafetyAndLoadUntilItIsBack() throws Exception {
        String key = keyOfFirstNode("tea-");
        JsonNode where = whereIs("coterie-trial", key);
        String dead = where.at("/primaries/1").asText();
        String fallback = where.at("/fallbacks/0").asText();
        open("try");
        browser.type("Key", key);
        browser.choose("Write quorum (W)", "3");
        cluster.kill(dead.charAt(1) - '1');
        try {
            browser.sees("Degraded");
            browser.press("Write");
            browser.sees(
                    fallback
                            + " store, as a fallback for "
                            + dead
                            + " ok.*"
                            + fallback
                            + " fallback nothing cup 1 stores it as a hint");
            browser.inspect("trial");
            browser.choose("Quorum type", "strict");
            browser.press("Write");
            browser.sees("503: .*may have taken effect");
            browser.press("Load");
            browser.sees(dead + " unreachable");
            browser.press("Safety");
            browser.sees(
                    "safe\\? "
                            + dead
                            + " is unreachable. Restart it.*"
                            + fallback
                            + " holds 1 hint for "
                            + dead);
            browser.sees(dead + " is missing 24 \\d.* All replicas are healthy 8 \\d");
            browser.inspect("safety");
        } finally {
            cluster.start(dead.charAt(1) - '1');
        }

        browser.press("Try N, R, W");
        browser.sees(dead + " primary no response cup 2 caught up after the response");
        browser.press("Safety");
        browser.press("Start anti-entropy repair on this node");
        browser.sees(
                "Every replica is reachable.*n1 yes round \\d+: done.*No hints are pending.* \\d+:\\d\\d:\\d\\d");
    }

    @Test
    void theAdvisorNamesASettingOnceThereAreWritesAndTheLoadShowsThem() throws IOException {
        open("advisor");
        browser.press("Make 400 trial writes");
        browser.sees("is the fastest.*R = 1, W = 1 .*% and .*%, from \\d+");
        browser.inspect("advisor");

        browser.type("Required fresh reads (%)", "100");
        browser.press("Advise");
        browser.sees("fastest none");
        browser.type("Required fresh reads (%)", "0");
        browser.press("Advise");
        browser.sees("R = 1, W = 1 is the fastest [^.]*, but it tolerates fewer failures");

        assertThat(cluster.run(2, "advise", "--fresh", "1", "--after", "1s").printed())
                .startsWith(
                        "R=1 W=1 is the cheapest of N=3 with 1 % of the reads fresh 1000 ms after")
                .containsPattern(
                        "^.*; but it tolerates fewer failures than the current N=3 R=2 W=2")
                .containsPattern("\n3 +3 +0.0 ");

        browser.press("Load");
        PartitionableCluster.await(
                "n2 shows reads",
                () ->
                        get("kv/carts/ann").startsWith("200")
                                && browser.text()
                                        .matches(
                                                ".* n2 [1-9][\\d.,]* 0 [\\d.]+ [\\d.]+ 0 0 [\\d.]+ .*"));
        browser.inspect("load");
    }

    @Test
    void aProtocolIsSteppedThroughForwardAndBack() throws IOException {
        open("protocols");
        browser.choose("Protocol", "raft");
        browser.choose("Scenario", "failed-leader");
        browser.press("Forward");
        browser.press("Forward");
        browser.press("Back");
        browser.sees("Step 2 of 34");
        assertThat(browser.run("return document.querySelectorAll('.play tbody tr').length"))
                .isEqualTo(2L);

        browser.press("To the end");
        browser.sees("Step 34 of 34.*Outcome");
        browser.control("Step").sendKeys(Keys.ARROW_LEFT);
        browser.sees("Step 33 of 34");
        browser.inspect("protocols");
    }

    @Test
    void withRolesItAsksForATokenAndOffersWhatThatMayDo(@TempDir Path directory) throws Exception {
        try (ClusterHere closed = new ClusterHere(directory, 1, new SettingSources())) {
            closed.run(0, "put", "prices", "tea", "3").printed();
            closed.run(0, "put", "salaries", "ann", "4").printed();
            assertThat(closed.run(0, "advise").printed()).startsWith("no advice yet: 0 writes");
            String admin =
                    closed.run(0, "token", "create", "ops", "--role", "admin").printed().strip();
            String reader =
                    closed.run(
                                    0,
                                    "token",
                                    "create",
                                    "shop",
                                    "--role",
                                    "read:pri*",
                                    "--token-file",
                                    Files.writeString(directory.resolve("token"), admin))
                            .printed()
                            .strip();
            browser.open(closed.url(0) + "/#keys");
            browser.type("Token", "wrong" + Keys.ENTER);
            browser.sees("the access token is invalid");
            browser.inspect("token");

            browser.type("Token", reader + Keys.ENTER);
            browser.press("tea");
            browser.sees(
                    "At risk.*Signed in as shop · may read pri\\*.*requires the role write:prices");
            assertThat(browser.text()).doesNotContain("salaries");
            assertThat(browser.offers("Write")).isFalse();
            browser.press("Change");
            browser.sees("Changes require the admin role");
            assertThat(browser.offers("Leave n1")).isFalse();

            browser.press("Sign out");
            browser.type("Token", admin + Keys.ENTER);
            browser.control("Leave n1");
        }
        browser.sees("This node is not responding");
    }
}
