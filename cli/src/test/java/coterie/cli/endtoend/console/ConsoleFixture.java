package coterie.cli.endtoend.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.Browser;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A browser, and a cluster of four nodes with a few keys, for all tests of a class. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ConsoleFixture {

    final Browser browser = new Browser();

    @SuppressWarnings("NullAway.Init") // start() sets it
    EmbeddedCluster cluster;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster =
                new EmbeddedCluster(
                        directory, 4, new SettingSources().flag(Setting.PARTITIONS, "32"));
        for (String name : List.of("ann", "bob", "cem", "dora", "eve")) {
            put("kv/carts/" + name, "application/json", "[\"tea\"]");
        }
        put("strong/accounts/ada", "text/plain", "100");
    }

    @AfterEach
    void assertNoScriptErrorsOrCspViolations() {
        assertThat(browser.consoleErrors()).isEmpty();
    }

    @AfterAll
    void stop() {
        browser.close();
        cluster.close();
    }

    void put(String path, String type, String value) {
        cluster.api(0)
                .request("PUT", "/v1/" + path, Map.of("Content-Type", type), value.getBytes(UTF_8))
                .requireSuccess();
    }

    String get(String path) {
        ApiClient.ApiResponse response = cluster.api(1).get("/v1/" + path);
        return response.status() + " " + new String(response.body(), UTF_8);
    }

    void open(String view) {
        browser.open(cluster.url(0) + "/#" + view);
    }

    /** Asserts that no table on the page is wider than a phone. */
    void assertNoTableScrollsSideways() {
        browser.onEachScreen(() ->
                assertThat(
                                browser.runScript(
                                        """
                                        return [...document.querySelectorAll(".scroll")]
                                          .filter((panel) => panel.scrollWidth > panel.clientWidth)
                                          .map((panel) => panel.ariaLabel).join();
                                        """))
                        .isEqualTo(""));
    }
}
