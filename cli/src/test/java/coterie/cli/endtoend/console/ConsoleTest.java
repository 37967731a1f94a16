package coterie.cli.endtoend.console;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.SettingSources;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.Keys;
import tools.jackson.databind.JsonNode;

/** The console's views, in a real browser on a real cluster. */
@Tag("ci")
class ConsoleTest extends ConsoleFixture {

    /** Reports a new member, a lost one, a blocked ring change and a long verdict. */
    private static final String EVENTFUL_FETCH =
            """
            async (url, options) => {
              const body = await (await realFetch(url, options)).json();
              if (/cluster$/.test(url)) {
                body.members[0].id = "n0";
                body.members[1].reachable = false;
                body.members.push({ ...body.members[2], id: "n5" });
                body.change = { kind: "set", member: "n5", waitsFor: [{ member: "n2", to: "copy", silentSeconds: 9 }] };
              } else if (/safety$/.test(url)) {
                body.verdict = "degraded";
                body.reasons = Array(9).fill({ text: "A member is unreachable." });
              }
              return Response.json(body);
            }
            """;

    /** Reports six members in the order of a node, of which the two in the zone b are down. */
    private static final String LARGE_CLUSTER_FETCH =
            """
            async (url, options) => {
              const body = await (await realFetch(url, options)).json();
              const [ids, down] = [["n1", "n10", "n11", "n2", "n3", "n4"], ["n10", "n2"]];
              if (/cluster$/.test(url)) {
                body.members = ids.map((id) => ({ ...body.members[0], id, zone: down.includes(id) ? "b" : "a" }));
              } else if (/safety$/.test(url)) {
                const hints = down.map((target) => ({ target, hints: 2, bytes: 10, oldestAgeSeconds: 9 }));
                body.verdict = "degraded";
                body.nodes = ids.map((id) =>
                  down.includes(id) ? { id, state: "unreachable", hints: [] } : { id, state: "ok", hints });
                body.reasons = [{ kind: "unreachable", text: "n2 is unreachable." }];
                body.summary = [
                  { kind: "unreachable-zone", text: "The zone b is down." },
                  { kind: "hints", text: "4 members hold 8 hints for n2." },
                ];
              }
              return Response.json(body);
            }
            """;

    /** Each report is a second later. The caller "past" is no longer slowed, and 22 others are. */
    private static final String SLOWED_FETCH =
            """
            async (url, options) => {
              if (!/usage$/.test(url)) return realFetch(url, options);
              const second = ++window.seconds;
              const row = (caller, bucket, waiting, serial, requests, failures) => {
                const count = { node: "n1", serial, requests, failures, micros: 7000 * requests };
                return { caller, bucket, waiting, counts: [count] };
              };
              const slowed = [
                row("past", "carts", 0, 1, 900, 900),
                ...Array.from({ length: 20 }, (_, i) => row(`app${i}`, "carts", 0, 4 + i, second, 0)),
                row(null, null, 70, 2, 0, 0),
                row("<img src=x>", "carts", 5, 3, 10 * second, 900 + 40 * second),
              ];
              const nodes = [{ id: "n1", startedMillis: 1, uptimeMillis: 1000 * second }];
              const rows = [{ ...row("app", "carts", 0, 1, 12345, 0), space: "ordinary", kind: "read" }];
              return Response.json({ nodes, notReporting: [], rows, keys: [], slowed });
            }
            """;

    @ParameterizedTest
    @CsvSource({"ring, ada", "safety, Start anti-entropy repair on this node", "change, Leave n4"})
    void updatesMoveNoControl(String view, String lastControl) {
        browser.onEachScreen(() -> {
            open(view);
            browser.awaitControl(lastControl);
            browser.runScript("window.realFetch = fetch");
            assertNoControlMoves(() -> poll(EVENTFUL_FETCH, "Degraded 5 members"));
            assertNoControlMoves(() -> poll("() => Promise.reject(new TypeError())", "last state"));
            browser.runScript("scrollTo(0, document.body.scrollHeight)");
            assertNoControlMoves(() -> poll("realFetch", "4 members · epoch"));
        });
    }

    @Test
    void largeClusterIsSortedAndLeadsWithTheZoneThatIsDown() {
        open("safety");
        browser.awaitText("4 members");
        browser.runScript("window.realFetch = fetch");

        poll(
                LARGE_CLUSTER_FETCH,
                "on this node The zone b is down. Your data [^:]* replicas. 4 members hold 8 hints for n2. What ");
        browser.awaitText("n1 yes n2 unreachable n3 yes n4 yes n10 unreachable n11 yes");
        browser.awaitText("n2 4 members 8 40 B 9 s n10 4 members 8 40 B 9 s");
        browser.press("Overview");
        browser.awaitText("The zone b is down.* n2 b .* n4 a .* n10 b ");
    }

    @Test
    void loadViewShowsWhoIsSlowedNowWorstFirst() {
        open("load");
        browser.awaitText("Buckets and callers");
        browser.runScript("window.realFetch = fetch; window.seconds = 0");

        poll(SLOWED_FETCH, "Slowed callers");
        poll(
                SLOWED_FETCH,
                "Caller Bucket Waiting Mean wait .ms. Rejected/s <img src=x> carts 5 7 40 "
                        + ".others. – 70 – 0 app0 carts 0 7 0 .* app17 carts 0 7 0 And 2 more");
        browser.awaitText("Busiest buckets.* 12,345 Buckets and callers.* 12,345 ");
        assertNoTableScrollsSideways();
    }

    @Test
    void slowListingsMoveNoControl() {
        browser.onEachScreen(() -> {
            open("change");
            browser.awaitControl("Leave n4");
            browser.runScript(
                    """
                    const realFetch = fetch;
                    const released = new Promise((resolve) => (window.release = resolve));
                    window.fetch = (...request) => released.then(() => realFetch(...request));
                    """);
            browser.press("Keys");
            browser.awaitControl("Open");
            assertNoControlMoves(() -> {
                browser.runScript("release()");
                browser.awaitText("ada 3 B");
            });
        });
    }

    private void poll(String fetch, String expectedText) {
        browser.runScript(
                "window.fetch = "
                        + fetch
                        + "; document.dispatchEvent(new Event('visibilitychange'))");
        browser.awaitText(expectedText);
    }

    private void assertNoControlMoves(Runnable update) {
        browser.runScript(
                """
                window.places = [...document.querySelectorAll("a, button, input, select, [role=slider]")]
                  .filter((control) => control.checkVisibility())
                  .map((control) => [control, control.getBoundingClientRect()]);
                """);
        update.run();
        String movedScript =
                """
                return places.flatMap(([control, before]) => {
                  const { x, y } = control.getBoundingClientRect();
                  const name = control.ariaLabel ?? (control.labels?.[0] ?? control).textContent;
                  const hasMoved = control.isConnected && Math.hypot(x - before.x, y - before.y) >= 1;
                  return hasMoved ? [`${name} by ${x - before.x}, ${y - before.y}`] : [];
                }).join("; ");
                """;
        assertThat(browser.runScript(movedScript)).as("controls that moved").isEqualTo("");
    }

    private JsonNode preferenceList(String bucket, String key) {
        return ResponseJson.parse(
                cluster.api(0)
                        .get("/v1/cluster/preference-list?bucket=" + bucket + "&key=" + key)
                        .body());
    }

    private String placementText(String key) {
        JsonNode placement = preferenceList("carts", key);
        return key
                + " is in partition "
                + placement.get("partition")
                + ". Primaries: "
                + placement
                        .get("primaries")
                        .valueStream()
                        .map(JsonNode::asString)
                        .collect(Collectors.joining(" "));
    }

    @Test
    void ringShowsPlacementOfHoveredOrFocusedKey() throws IOException {
        open("ring");
        browser.awaitText("n4 default active 8 1 \\S+ test \\d+ [\\d.]+ MiB [\\d.]+ [MGT]iB");
        browser.awaitText("all healthy");
        browser.type("Bucket", "carts");
        browser.awaitText("Not signed in · full access");
        browser.hover("bob");
        browser.awaitText(placementText("bob"));
        browser.assertAccessible("ring");

        String countColoursScript =
                "return new Set([...document.querySelectorAll('.ring path')]"
                        + ".map((element) => element.classList[0]).filter((name) => /c\\d/.test(name))).size";
        assertThat(browser.runScript(countColoursScript)).isEqualTo(4L);
        browser.press("Colour by zone");
        assertThat(browser.runScript(countColoursScript)).isEqualTo(1L);

        browser.awaitControl("Key").sendKeys(Keys.TAB);
        browser.awaitText(placementText("ann"));

        browser.awaitControl("Partition").sendKeys(Keys.END, Keys.ARROW_RIGHT, Keys.ARROW_RIGHT);
        assertThat(browser.awaitControl("Partition").getDomAttribute("aria-valuetext"))
                .startsWith("Partition 1: n");
    }

    @Test
    void pageIsSmallAndLoadsOnlyFromItsOwnOrigin() {
        open("protocols");
        browser.awaitText("Step 1 of");

        String entriesScript =
                "return [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')]";
        assertThat(
                        (Long)
                                browser.runScript(
                                        entriesScript
                                                + ".reduce((sum, entry) => sum + entry.encodedBodySize + 600, 0)"))
                .isBetween(30_000L, 250_000L);
        assertThat(
                        browser.runScript(
                                entriesScript
                                        + ".every((element) => element.name.startsWith(location.origin))"))
                .isEqualTo(true);
    }

    @Test
    void contentSecurityPolicyBlocksInlineScripts() {
        open("ring");

        browser.runScript(
                "try { document.body.setAttribute('onclick', 'window.ran = 1') } catch {} document.body.click()");

        assertThat(browser.runScript("return window.ran")).isNull();
        assertThat(browser.consoleErrors()).isNotEmpty();
    }

    /** Finds a key whose first primary is n1, which serves the page. */
    private String keyOfFirstNode(String prefix) {
        return IntStream.range(0, 1_000)
                .mapToObj(number -> prefix + number)
                .filter(key ->
                        preferenceList("coterie-trial", key)
                                .at("/primaries/0")
                                .asString()
                                .equals("n1"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void trialViewShowsReadRepair() {
        open("try");
        browser.type("Key", keyOfFirstNode("coffee-"));
        browser.choose("Replicas (N)", "1");
        browser.press("Write");
        browser.awaitText("Written; responses from n1\\..*n1 store ok [\\d.]+ ms");

        browser.choose("Replicas (N)", "3");
        browser.choose("Read quorum (R)", "3");
        browser.press("Read");

        browser.awaitText(
                "Read cup 1; responses from.*n1 primary cup 1 cup 1 unchanged"
                        + "( n. primary nothing cup 1 has received what the read returned){2}");
    }

    @Test
    void deadNodeAppearsInTrialSafetyAndLoadViewsUntilRestarted() throws Exception {
        String key = keyOfFirstNode("tea-");
        JsonNode placement = preferenceList("coterie-trial", key);
        String dead = placement.at("/primaries/1").asString();
        String fallback = placement.at("/fallbacks/0").asString();
        open("try");
        browser.type("Key", key);
        browser.choose("Write quorum (W)", "3");
        browser.choose("Quorum type", "sloppy");
        cluster.kill(dead.charAt(1) - '1');
        try {
            browser.awaitText("Degraded");
            browser.press("Write");
            browser.awaitText(
                    fallback
                            + " store, as a fallback for "
                            + dead
                            + " ok.*"
                            + fallback
                            + " fallback nothing cup 1 stored it as a hint for "
                            + dead);
            browser.assertAccessible("trial");
            browser.choose("Quorum type", "strict");
            browser.press("Write");
            browser.awaitText(
                    "nothing was written.* " + dead + " none unreachable .*What happened");
            assertThat(browser.text()).doesNotContain("stored it");
            browser.press("Load");
            browser.awaitText(dead + " unreachable");
            browser.press("Safety");
            browser.awaitText(
                    "on this node "
                            + dead
                            + " is unreachable. Restart it.*"
                            + fallback
                            + " holds 1 hint for "
                            + dead);
            browser.awaitText(dead + " is missing 24 \\d.* All replicas are healthy 8 \\d");
            browser.assertAccessible("safety");
        } finally {
            cluster.start(dead.charAt(1) - '1');
        }

        browser.press("Try N, R, W");
        browser.awaitText(dead + " primary no response cup 1 ");
        assertThat(browser.text()).doesNotContain("has the write", "has received");
        browser.press("Safety");
        browser.press("Start anti-entropy repair on this node");
        browser.awaitText(
                "Every replica is reachable.*n1 yes round \\d+: done.*No hints are pending.* \\d+:\\d\\d:\\d\\d");
    }

    @Test
    void advisorRecommendsQuorumsAfterWritesAndLoadViewShowsTraffic() throws IOException {
        open("advisor");
        browser.press("Make 400 trial writes");
        browser.awaitText("Now Recommended Setting N=3 R=2 W=2, strict .*Decided by");
        assertThat(browser.text()).doesNotContain("cheapest");
        browser.press("All settings");
        browser.awaitText("is the cheapest.*R = 1, W = 1 .*% and .*%, from \\d+");
        browser.assertAccessible("advisor-settings");

        browser.type("Required fresh reads (%)", "100");
        browser.press("Advise");
        browser.awaitText("R = 2, W = 2 is recommended.*--quorum strict.*none in a strict bucket");
        browser.type("Required fresh reads (%)", "0");
        browser.press("Advise");
        browser.awaitText("R = 1, W = 1 is the cheapest [^.]*, but it tolerates fewer failures");

        assertThat(cluster.run(2, "advise", "--fresh", "1", "--after", "1s").assertSuccess())
                .startsWith("R=1 W=2 is recommended")
                .contains(
                        "\nR=1 W=1 is the cheapest of N=3 with 1 % of the reads fresh 1000 ms after")
                .containsPattern(
                        "writes; but it tolerates fewer failures than the current N=3 R=2 W=2")
                .containsPattern("\n3 +3 +0.0 .*\n\n +NOW +RECOMMENDED\n")
                .endsWith("  coterie bucket BUCKET --r 1 --w quorum --quorum strict\n");

        cluster.run(0, "bucket", "prices", "--w", "3", "--quorum", "strict").assertSuccess();
        browser.type("Bucket (optional)", "prices");
        browser.press("Advise");
        browser.awaitText(
                "coterie bucket prices --r 1 --w quorum --quorum strict --url "
                        + cluster.url(0)
                        + " .*How stale are real reads");
        browser.assertAccessible("advisor");
        browser.type("Bucket (optional)", "no name" + Keys.ENTER);
        browser.awaitText("bucket.*'no name'");
        assertThat(browser.text()).doesNotContain("coterie bucket");
        browser.press("Safety");
        browser.awaitText("would stop writes: the bucket 'prices'");
        cluster.api(0).request("DELETE", "/v1/buckets/prices", Map.of(), null).requireSuccess();
        cluster.awaitSafe();

        assertLoadViewShowsTraffic();
    }

    private void assertLoadViewShowsTraffic() throws IOException {
        browser.press("Load");
        PartitionableCluster.await(
                "n2 shows reads",
                () ->
                        get("kv/carts/ann").startsWith("200")
                                && browser.text()
                                        .matches(
                                                ".* n2 [1-9][\\d.,]* 0 [\\d.]+ [\\d.]+ 0 0 [\\d.]+ .*"));
        String hostile = "kv/carts/%3Cimg%20src=x%3E";
        cluster.api(0)
                .request("PUT", "/v1/kv/carts/hasty", Map.of("Coterie-W", "1"), new byte[1])
                .requireSuccess();
        PartitionableCluster.await(
                "the key is shown as text",
                () ->
                        get(hostile).startsWith("404")
                                && browser.text().contains("carts <img src=x>"));
        browser.awaitText("carts anonymous write 1 of 3, strict \\*");
        assertLongKeyLeavesTheFiguresInView();
        PartitionableCluster.await(
                "the busiest bucket comes first",
                () ->
                        get("kv/carts/ann").startsWith("200")
                                && browser.text()
                                        .contains(
                                                "Busiest buckets Bucket Per second Failed/s Data/s Total carts "));
        assertNoTableScrollsSideways();
        browser.assertAccessible("load");
    }

    private void assertLongKeyLeavesTheFiguresInView() {
        String key = "session:" + "0123456789".repeat(39);
        PartitionableCluster.await(
                "the whole key is in the page",
                () -> get("kv/carts/" + key).startsWith("404") && browser.text().contains(key));
        browser.onEachScreen(() ->
                assertThat(
                                browser.runScript(
                                        """
                                        const panel = document.querySelector("[aria-label='Most used keys']");
                                        const reads = panel.querySelector("tbody tr").cells[2];
                                        const right = (element) => element.getBoundingClientRect().right;
                                        return `${right(reads) <= right(panel)},${getComputedStyle(reads).textAlign}`;
                                        """))
                        .isEqualTo("true,right"));
    }

    @Test
    void advisorKeepsTheBucketsNAndNamesOnlyTheEvidenceThatItHas() throws IOException {
        cluster.run(0, "bucket", "rates", "--n", "2").assertSuccess();
        open("advisor");
        browser.press("Make 400 trial writes");
        browser.awaitText("Decided by");
        browser.type("Bucket (optional)", "rates");
        browser.type("Required fresh reads (%)", "100");
        browser.press("Advise");
        browser.awaitText("'rates' looks idle.*N=2 R=2 W=2, strict N=2 R=1 W=2, strict");
        browser.awaitText("Decided by the rule R \\+ W > N.*coterie bucket rates --r 1 ");
        browser.assertAccessible("advisor-idle");

        browser.choose("Replicas (N)", "3");
        browser.press("Advise");
        browser.awaitText("N=2 R=2 W=2, strict N=3 .*coterie bucket rates --n 3 ");
        assertThat(cluster.run(1, "advise", "--bucket", "ratse").assertSuccess())
                .contains("The bucket 'ratse' is unknown")
                .doesNotContain("checked reads");
        cluster.api(0).request("DELETE", "/v1/buckets/rates", Map.of(), null).requireSuccess();
        cluster.awaitSafe();
    }

    @Test
    void trialViewNamesTheSettingsOfTheWriteAndTheRead() {
        open("try");
        browser.awaitText("write and the read both use these settings, the read sees");
        browser.choose("Quorum type", "sloppy");
        browser.awaitText(
                "write and the read both use these settings.*unless either used a fallback");
    }

    @Test
    void aProtocolIsSteppedThroughForwardAndBack() throws IOException {
        open("protocols");
        browser.choose("Protocol", "raft");
        browser.choose("Scenario", "failed-leader");
        browser.press("Forward");
        browser.press("Forward");
        browser.press("Back");
        browser.awaitText("Step 2 of 34");
        assertThat(browser.runScript("return document.querySelectorAll('.play tbody tr').length"))
                .isEqualTo(2L);

        browser.press("To the end");
        browser.awaitText("Step 34 of 34.*Outcome");
        browser.awaitControl("Step").sendKeys(Keys.ARROW_LEFT);
        browser.awaitText("becomes the leader.*Step 33 of 34");
        assertThat(browser.text()).doesNotContain("ELECTED");
        PartitionableCluster.await(
                "the URL has the step",
                () -> String.valueOf(browser.runScript("return location.hash")).contains("=33"));
        browser.open(String.valueOf(browser.runScript("return location.href")));
        browser.awaitText("raft --scenario failed-leader.*Step 33 of 34");
        assertNoTableScrollsSideways();
        browser.assertAccessible("protocols");
    }

    @Test
    void everyViewLinksToTheWarningsThatDoNotChangeTheVerdict(@TempDir Path directory)
            throws IOException {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 db1.test");
        try (NodeUnderTest node =
                NodeUnderTest.start(
                        directory,
                        List.of("-Djdk.net.hosts.file=" + hosts),
                        "serve",
                        "--id=n1",
                        "--data=" + directory.resolve("n1"),
                        "--http=127.0.0.1:0",
                        "--cluster=n1=db1.test:" + TestPorts.next())) {
            browser.open(node.nextLine().substring("ready ".length()) + "/#keys");
            browser.press("1 warning");
            browser.awaitText("db1.test is the loopback address");
            browser.assertAccessible("warning");
            browser.open(cluster.url(0));
        }
    }

    @Test
    void securedConsoleRequiresTokenAndOffersOnlyPermittedActions(@TempDir Path directory)
            throws Exception {
        try (EmbeddedCluster secured = new EmbeddedCluster(directory, 1, new SettingSources())) {
            secured.run(0, "put", "prices", "tea", "3").assertSuccess();
            secured.run(0, "put", "salaries", "ann", "4").assertSuccess();
            assertThat(secured.run(0, "advise").assertSuccess())
                    .startsWith("no advice yet: 0 writes");
            String admin =
                    secured.run(0, "token", "create", "ops", "--role", "admin")
                            .assertSuccess()
                            .strip();
            String reader =
                    secured.run(
                                    0,
                                    "token",
                                    "create",
                                    "shop",
                                    "--role",
                                    "read:pri*",
                                    "--token-file",
                                    Files.writeString(directory.resolve("token"), admin))
                            .assertSuccess()
                            .strip();
            browser.open(secured.url(0) + "/#keys");
            browser.type("Token", "wrong" + Keys.ENTER);
            browser.awaitText("the access token is invalid");
            browser.assertAccessible("token");

            browser.type("Token", reader + Keys.ENTER);
            browser.press("tea");
            browser.awaitText(
                    "At risk.*Signed in as shop · may read pri\\*.*requires the role write:prices");
            assertThat(browser.text()).doesNotContain("salaries");
            assertThat(browser.hasControl("Write")).isFalse();
            browser.press("Try N, R, W");
            browser.press("Read");
            browser.awaitText("role.*n1 primary not permitted not permitted");
            browser.press("Change");
            browser.awaitText("Changes require the admin role");
            assertThat(browser.hasControl("Leave n1")).isFalse();

            browser.press("Sign out");
            browser.type("Token", admin + Keys.ENTER);
            browser.awaitControl("Leave n1");
            browser.press("Safety");
            browser.awaitText("At risk.* via n1 .*n1 yes");
        }
        browser.awaitText("There is no verdict. n1, which serves this page, .*not responding");
        assertThat(browser.text()).doesNotContain("At risk", "n1 yes");
    }

    @Test
    void aFailingOrHangingReportHidesNoOther() {
        open("ring");
        browser.awaitText("n4 default active 8 1 \\S+ test");
        browser.interceptRequests(
                """
                async (path, request, send) => {
                  if (path.endsWith("load")) return new Promise(() => {});
                  if (path.endsWith("storage")) return Response.json({ detail: "no disk" }, { status: 500 });
                  if (!path.endsWith("safety")) return send();
                  return Response.json({ ...(await (await send()).json()), verdict: "unknown" });
                }
                """);

        browser.awaitText("Unknown 4 members.* – – – – .*The storage report has failed. no disk");
    }

    @Test
    void theVerdictOfAFrozenNodeIsWithdrawn() {
        open("safety");
        browser.awaitText("Your data is safe");

        browser.interceptRequests("() => new Promise(() => {})");

        browser.awaitText("There is no verdict. The last verdict, at \\d+:\\d\\d.*, was .Safe.");
        assertThat(browser.text("#verdict")).isEmpty();
    }

    @Test
    void aNodeIsCutOffAsSoonAsMostMembersSendNoReport() {
        open("safety");
        browser.awaitText("4 members");
        browser.interceptRequests(
                """
                async (path, request, send) => {
                  if (!path.endsWith("safety")) return send();
                  const safety = await (await send()).json();
                  safety.nodes.slice(1).forEach((node) => (node.state = "timeout"));
                  const reasons = [
                    { kind: "no-majority", text: "n2, n3, n4 are unavailable. Restart them." },
                    { kind: "full-disk", member: "n1", text: "The disk is full." },
                    { text: "A reason without a kind." },
                  ];
                  return Response.json({ ...safety, verdict: "at-risk", reasons });
                }
                """);

        poll("fetch", "Cut off 4 members.*Ask another member: n2, n3, n4");

        assertThat(browser.text())
                .contains("The disk is full.", "A reason without a kind.")
                .doesNotContain("unavailable");
    }

    @Test
    void aLookupFollowsItsBucket() {
        String key =
                IntStream.range(0, 1_000)
                        .mapToObj(number -> "k" + number)
                        .filter(name ->
                                !preferenceList("carts", name)
                                        .get("partition")
                                        .equals(preferenceList("other", name).get("partition")))
                        .findFirst()
                        .orElseThrow();
        open("ring");
        browser.awaitControl("ada");
        browser.type("Bucket", "other");
        browser.type("Key", key);
        browser.awaitText(
                key + " is in partition " + preferenceList("other", key).get("partition") + "\\.");

        browser.type("Bucket", "carts");

        browser.awaitText(placementText(key));
    }

    @Test
    void trialViewCallsNoOrdinaryCopyAHint() {
        open("try");
        browser.type("Key", keyOfFirstNode("cocoa-"));
        browser.choose("Write quorum (W)", "3");
        browser.press("Write");
        browser.awaitText("( n. primary [a-z ]+ cup 1 stored it){3}");

        browser.choose("Replicas (N)", "1");
        browser.press("Write");

        browser.awaitText(
                "cup 2 stored it( n. fallback (cup 1 cup 1 unchanged|no response cup 1)){2}");
        assertThat(browser.text()).doesNotContain("hint");
    }

    @ParameterizedTest
    @CsvSource({"strict, 'stored it, and'", "sloppy, stored it as"})
    void followingTheTipShowsAHintAndItsDelivery(String quorum, String stored) throws Exception {
        open("try");
        browser.choose("Quorum type", quorum);
        browser.awaitText("kill n\\d");
        Matcher tip = Pattern.compile("kill n(\\d)").matcher(browser.text());
        assertThat(tip.find()).isTrue();
        String dead = "n" + tip.group(1);
        int node = Integer.parseInt(tip.group(1)) - 1;
        cluster.kill(node);
        try {
            for (int other = 0; other < 4; other++) {
                int observer = other;
                PartitionableCluster.await(
                        "every coordinator has noticed",
                        () ->
                                observer == node
                                        || !cluster.api(observer)
                                                .getJson("/v1/cluster")
                                                .at("/members/" + node + "/reachable")
                                                .asBoolean());
            }
            browser.press("Write");
            browser.awaitText(stored + " a hint for " + dead);
            assertThat(browser.text()).doesNotContain("delivered");
        } finally {
            cluster.start(node);
        }

        browser.awaitText("a hint for " + dead + ", since delivered");
        browser.awaitText(dead + " primary no response cup 1 has the write now");
        cluster.awaitSafe();
    }

    @Test
    void advisorForgetsTheChecksFromBeforeAChangeOfTheQuorum() {
        cluster.run(0, "bucket", "loose", "--quorum", "sloppy").assertSuccess();
        put("kv/loose/k", "text/plain", "v");
        open("advisor");
        browser.type("Bucket (optional)", "loose");
        PartitionableCluster.await(
                "a read is checked",
                () ->
                        get("kv/loose/k").startsWith("200")
                                && get("cluster/staleness").contains("\"bucket\":\"loose\""));
        browser.press("Advise");
        browser.awaitText("loose, R = 2 .as sent.");

        cluster.run(0, "bucket", "loose", "--quorum", "strict").assertSuccess();

        PartitionableCluster.await(
                "the checks are gone", () -> !get("cluster/staleness").contains("\"loose\""));
        browser.press("Advise");
        browser.awaitText("'loose' looks idle");
        assertThat(browser.text()).doesNotContain("loose, R = 2");
    }

    @Test
    void protocolsLoadOnceTheNodeRespondsAgain() {
        open("change");
        browser.awaitControl("Leave n4");
        assertNoTableScrollsSideways();
        browser.interceptRequests("() => Promise.reject(new TypeError())");
        browser.press("Protocols");
        browser.awaitText("not responding");

        browser.stopIntercepting();

        browser.awaitText("Step 1 of");
    }

    @Test
    void cancellingAJoinSaysThatTheIdIsUsedUp() {
        open("change");
        browser.awaitControl("Leave n4");
        browser.interceptRequests(
                """
                async (path, request, send) => {
                  const change = { kind: "join", member: "n5", step: "begin", cancelled: false, waitsFor: [] };
                  if (path.endsWith("cancel?dryRun=true")) return Response.json({ change, cancelled: true, moves: [] });
                  if (!path.endsWith("cluster")) return send();
                  return Response.json({ ...(await (await send()).json()), change });
                }
                """);

        browser.press("Cancel the change");

        browser.awaitText("n5 is removed from the cluster, and its id cannot be reused");
    }

    @Test
    void goingBackClosesADialog() {
        open("safety");
        browser.press("Change");
        browser.press("Leave n4");
        browser.awaitText("Let n4 leave");

        browser.runScript("history.back()");

        browser.awaitText("Is my data safe");
        assertThat(browser.text()).doesNotContain("Let n4 leave");
    }
}
