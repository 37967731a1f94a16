package coterie.cli.endtoend.console;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.Browser;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.NodeUnderTest;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator adds a standby and replaces a dead node with nothing but the console. */
@Tag("ci")
class ConsoleChangeTest {

    @Test
    void aDeadNodeIsReplacedWithTheKeyboard(@TempDir Path directory) throws Exception {
        replaceDeadNode(Browser.InputDevice.KEYBOARD, directory);
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void aDeadNodeIsReplacedWithTheMouse(@TempDir Path directory) throws Exception {
        replaceDeadNode(Browser.InputDevice.MOUSE, directory);
    }

    private void replaceDeadNode(Browser.InputDevice inputDevice, Path directory) throws Exception {
        try (Browser browser = new Browser();
                EmbeddedCluster cluster =
                        new EmbeddedCluster(
                                directory,
                                3,
                                new SettingSources().flag(Setting.RING_LEASE, "3s"))) {
            cluster.run(0, "put", "carts", "ann", "tea", "--w", "all").assertSuccess();
            browser.use(inputDevice);
            browser.open(cluster.url(0));
            browser.press("Change");
            try (NodeUnderTest standby = join(browser, directory)) {
                assertThat(standby.nextLine()).startsWith("ready");
                browser.awaitText("n4 standby");
                browser.press("Replace n2");
                browser.press("Show the plan");
                browser.awaitText("n2 hands over its data");
                cluster.kill(1);
                browser.awaitText("Degraded.*n2 active, unreachable");
                browser.press("Begin the change");
                browser.awaitText(
                        "The plan has changed, so nothing has begun.*n2 hands over nothing");
                browser.press("Close");

                startAndCancelChangeBlockedByDeadNode(browser);

                browser.press("Replace n2");
                browser.press("Show the plan");
                browser.awaitText("8 replicas will be copied");
                assertThat(cluster.run(0, "status").assertSuccess()).doesNotContain("under way");
                browser.assertAccessible("plan");
                browser.press("Begin the change");
                browser.awaitText(
                        "Safe 3 members.*n2 no longer a member.*n4 active.*Ended: replace n2 by n4");
                assertThat(cluster.run(0, "get", "carts", "ann", "--replica", "n4").assertSuccess())
                        .isEqualTo("tea");
            }
            assertThat(browser.consoleErrors()).isEmpty();
        }
    }

    @Test
    void allowingFewerMembersDoesNotRemoveAMemberThatHasReturned(@TempDir Path directory)
            throws Exception {
        try (Browser browser = new Browser();
                EmbeddedCluster cluster = new EmbeddedCluster(directory, 3, new SettingSources())) {
            cluster.run(0, "bucket", "cache", "--n", "1").assertSuccess();
            cluster.run(0, "bucket", "fast", "--w", "1").assertSuccess();
            browser.open(cluster.url(0));
            browser.press("Change");
            cluster.kill(2);
            browser.awaitText("n3 active, unreachable");
            browser.press("Remove n3");
            browser.press("Show the plan");
            browser.awaitText("use --allow-fewer-replicas");
            browser.press(
                    "Proceed even if fewer members remain than a bucket has replicas"
                            + " (--allow-fewer-replicas)");
            browser.press("Show the plan");
            browser.awaitText("Buckets that will lose keys with N up to 1: cache");
            browser.awaitText("Buckets that may lose acknowledged writes.*: fast\\.");

            cluster.start(2);
            await(
                    "n3 is reachable",
                    () ->
                            cluster.api(0)
                                    .getJson("/v1/cluster")
                                    .at("/members/2/reachable")
                                    .asBoolean());
            browser.press("Begin the change");

            browser.awaitText("n3 is reachable: use leave");
        }
    }

    @Test
    void twoDeadMembersAreRemovedTogetherButNoneByANodeThatIsCutOff(@TempDir Path directory)
            throws Exception {
        try (Browser browser = new Browser();
                EmbeddedCluster cluster =
                        new EmbeddedCluster(
                                        directory,
                                        5,
                                        new SettingSources().flag(Setting.RING_LEASE, "3s"))
                                .awaitClusterId()) {
            browser.open(cluster.url(0) + "/#change");
            browser.awaitText("Safe 5 members");
            cluster.kill(3);
            cluster.kill(4);
            browser.awaitControl("Remove n5");
            beginAndCancelBlockedRemoval(browser);

            browser.press("Remove n4");
            browser.press("Also remove n5, which is unreachable too");
            browser.press("Show the plan");
            browser.awaitText("The change: remove n4, n5");
            browser.assertAccessible("remove-two");
            browser.press("Begin the change");
            browser.awaitText("Safe 3 members.*--id n6 .*Ended: remove n4, n5");

            // To n1, this is the same as a network partition.
            cluster.kill(1);
            cluster.kill(2);
            browser.awaitText("Cut off 3 members.*n2 active, unreachable.*n3 active, unreachable");
            assertThat(browser.hasControl("Remove n2")).isFalse();
            browser.press("Safety");
            browser.awaitText("on this node This node, n1, is cut off.*Ask another member: n2, n3");
            assertThat(browser.text()).doesNotContain("unavailable", "Restart it");
            assertThat(browser.awaitControl("n2").getDomAttribute("href"))
                    .isEqualTo(cluster.url(1) + "/#safety");
            browser.assertAccessible("cut-off");
            assertThat(browser.consoleErrors()).isEmpty();
        }
    }

    private static void beginAndCancelBlockedRemoval(Browser browser) {
        browser.press("Remove n4");
        browser.press("Show the plan");
        browser.awaitText("the removal would wait for n5");
        browser.press(
                "Begin even if it must wait for another unreachable member (--allow-blocked)");
        browser.press("Show the plan");
        browser.awaitText("will be copied");
        assertThat(browser.text()).doesNotContain("stays available");
        browser.press("Begin the change");
        browser.awaitText(
                "Waiting for n5.*cancel the change, and remove all dead members together");

        browser.press("Safety");
        browser.awaitText("n4 is being removed as dead");
        assertThat(browser.text()).doesNotContain("Every replica is reachable");

        browser.press("Change");
        browser.press("Cancel the change");
        browser.awaitText("To be undone: remove n4");
        browser.press("Undo the change");
        browser.awaitText("Undone: remove n4");
    }

    @Test
    void buttonKeepsFocusWhenContentAboveItChanges(@TempDir Path directory) throws Exception {
        String script =
                """
                const from = (file) => import(new URL(file, document.querySelector("script[src]").src));
                return from("dom.js").then((dom) => {
                  const place = document.body.appendChild(dom.h("div"));
                  const button = (text) => dom.h("button", {}, text);
                  const card = (notes) => dom.card("Change", notes.map((text) => dom.note(text)), button("Stop"));
                  const table = (...ids) => dom.table("Members", [], ids.map((id) => [id, button(`Leave ${id}`)]));
                  const focusAfter = (first, ...later) => {
                    dom.show(place, first);
                    place.querySelector("button").focus();
                    later.forEach((content) => dom.show(place, content));
                    return document.activeElement === document.body ? "lost" : document.activeElement.textContent;
                  };
                  return [
                    focusAfter(card([]), card(["Waiting for n2"]), card([])),
                    focusAfter(table("n2"), table("n1", "n2", "n3"), table("n2", "n3")),
                    focusAfter(table("n2", "n3"), table("n3")),
                  ].join(", ");
                });
                """;
        try (Browser browser = new Browser();
                EmbeddedCluster cluster = new EmbeddedCluster(directory, 1, new SettingSources())) {
            browser.open(cluster.url(0));

            assertThat(browser.runScript(script)).isEqualTo("Stop, Leave n2, lost");
        }
    }

    /** Runs the join command that the console displays. */
    private static NodeUnderTest join(Browser browser, Path directory) {
        List<Integer> ports = NodeUnderTest.freePorts(2);
        browser.type("HTTP address", "127.0.0.1:" + ports.get(0));
        browser.type("Peer address", "127.0.0.1:" + ports.get(1));
        browser.press("Copy the command");
        browser.awaitText("Copied|Selected");
        String command =
                browser.text("pre").replace("./coterie ", "").replace("data/", directory + "/");
        return NodeUnderTest.start(directory, (command + " --ring.lease 3s").split(" ", -1));
    }

    private static void startAndCancelChangeBlockedByDeadNode(Browser browser) throws IOException {
        browser.press("Weight and zone n4");
        browser.type("Weight", "1");
        browser.press("Show the plan");
        browser.press("Begin the change");
        browser.awaitText("In progress: set n4.*Waiting for n2 to (copy|compare)");
        browser.assertAccessible("change");
        browser.press("Cancel the change");
        browser.press("Undo the change");
        browser.awaitText("Undone: set n4");
    }
}
