package coterie.packaging.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.manual.Example;
import coterie.manual.ManualPage;
import coterie.ring.await.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Follows {@code production.md} to its end on separate hosts. The cluster begins with the newest
 * release and is upgraded; the one that replaces it has this build from the start.
 */
@Tag("long")
@Tag("hosts")
class ProductionTest {

    private static final ManualPage PAGE = ManualPage.named("production");
    private static final List<Example> STEPS = PAGE.examples("## Ten steps");
    private static final Pattern REPETITION =
            Pattern.compile("Repeat steps? (\\d+(?:(?:, | and )\\d+)*)");
    private static final List<String> FIRST_HOSTS = List.of("10.0.0.1", "10.0.0.2", "10.0.0.3");

    @AutoClose private final Network network = new Network();
    private Host operator;

    @Test
    void aClusterIsSetUpUpgradedHurtExtendedAndRestored() throws IOException {
        operator = network.addOperator();
        network.add(FIRST_HOSTS);
        String released = Host.local().run("ls '%s'/*.deb".formatted(Systems.get("released")));
        operator.copy(Path.of(released), "coterie_released_all.deb");
        assertThat(STEPS).hasSize(10);
        STEPS.forEach(operator::run);

        upgradeHostByHost();
        cutALink();
        killAHost();

        network.add(List.of("10.0.0.4"));
        follow("Add a node");
        replaceADisk();
        network.add(List.of("10.1.0.1", "10.1.0.2", "10.1.0.3"));
        follow("Add a region");
        assertThat(operator.run("coterie get carts alice --url https://10.1.0.1:8101"))
                .isEqualTo("tea");
        renewTheCertificates();
        rotateTheRootToken();
        follow("Monitor the cluster");
        assertThat(operator.run(request("$(cat cluster/operator/prometheus.token)", "/metrics")))
                .isEqualTo("200".repeat(7));

        runTheNightlyJob();
        network.destroyAll();
        network.add(List.of("10.0.2.1", "10.0.2.2", "10.0.2.3"));
        follow("Restore onto new hosts");
        operator.run("coterie verify --duration 3s");
    }

    /** Runs a section's examples, and the steps that its text says to repeat. */
    private void follow(String heading) {
        String text = String.join("\n", PAGE.section("## " + heading));
        Matcher repetition = REPETITION.matcher(text);
        int done = 0;
        while (repetition.find()) {
            Example.allIn(text.substring(done, repetition.start())).forEach(operator::run);
            for (String number : repetition.group(1).split("\\D+", -1)) {
                operator.run(STEPS.get(Integer.parseInt(number) - 1));
            }
            done = repetition.end();
        }
        Example.allIn(text.substring(done)).forEach(operator::run);
    }

    private void upgradeHostByHost() {
        operator.run("rm coterie_*_all.deb");
        operator.copy(Systems.PACKAGE, Systems.PACKAGE.getFileName().toString());
        operator.run(STEPS.getFirst());
        for (String address : FIRST_HOSTS) {
            Host host = network.host(address);
            String pid = host.run("systemctl show coterie -P MainPID");
            operator.with("hosts=" + address).run(STEPS.get(2));
            assertThat(host.run("systemctl show coterie -P MainPID")).isEqualTo(pid);
            verifyDuring(() -> host.run("systemctl restart coterie"), () -> {});
            operator.run("coterie status --wait-safe 30m --url https://" + address + ":8101");
            assertThat(host.run("tr '\\0' ' ' </proc/$(systemctl show coterie -P MainPID)/cmdline"))
                    .contains("coterie-cli-" + Systems.VERSION, "-XX:AOTCache=");
        }
        operator.run("hosts='%s'".formatted(String.join(" ", FIRST_HOSTS)));
        assertThat(operator.run("coterie upgrade --finalize")).contains("is final");
    }

    private void cutALink() {
        Host host = network.host("10.0.0.1");
        verifyDuring(
                () ->
                        host.run(
                                """
                                nft 'add table inet cut
                                    add chain inet cut in { type filter hook input priority 0; }
                                    add chain inet cut out { type filter hook output priority 0; }
                                    add rule inet cut in ip saddr 10.0.0.2 counter drop
                                    add rule inet cut out ip daddr 10.0.0.2 counter drop'
                                """),
                () -> {
                    operator.await("! coterie status --wait-safe 1s");
                    assertThat(host.run("nft list ruleset")).containsPattern("packets [1-9]");
                    host.run("nft delete table inet cut");
                });
    }

    /** The host gets its address only after it has booted, so the node's first start may fail. */
    private void killAHost() {
        verifyDuring(
                () -> network.kill("10.0.0.3"),
                () -> {
                    operator.await("coterie status | grep '^n3 *active *no'");
                    network.boot("10.0.0.3");
                });
    }

    /** The final checks of {@code verify} wait until the fault is repaired. */
    private void verifyDuring(Runnable fault, Runnable repair) {
        Host.Running verify = operator.start("coterie verify --duration 12s --settle 3m --maps");
        Await.until(
                "verify has begun",
                () -> verify.output().contains("verifying through") || !verify.process().isAlive());
        fault.run();
        assertThat(verify.process().isAlive()).as(verify.output()).isTrue();
        repair.run();
        assertThat(verify.finish()).contains("ok").doesNotContain("BROKEN", "UNKNOWN");
        operator.run("coterie status --wait-safe 10m");
    }

    private void replaceADisk() throws IOException {
        network.destroy("10.0.0.2");
        network.add(List.of("10.0.0.5"));
        follow("Replace a disk");
        assertThat(operator.run("coterie status")).containsPattern("n2 +active .* b .*10.0.0.5");
    }

    private void renewTheCertificates() {
        follow("Renew the certificates");
        operator.await(
                """
                (for h in $hosts; do
                    openssl s_client -connect $h:8101 | grep -F "$(sed -n 2p cluster/$h/node.pem)" || exit
                done)\
                """);
    }

    private void rotateTheRootToken() {
        String old = operator.run("cat cluster/operator/root-token");
        follow("Rotate the root token");
        assertThat(operator.run(request(old, "/v1/tokens"))).isEqualTo("401".repeat(7));
        assertThat(operator.run(request("$COTERIE_TOKEN", "/v1/tokens")))
                .isEqualTo("200".repeat(7));
    }

    /** Returns a script that prints each host's status code. */
    private static String request(String token, String path) {
        return """
        for h in $hosts; do
            curl -sS --cacert "$COTERIE_CA" -H "Authorization: Bearer %s" -o /dev/null -w '%%{http_code}' \
                https://$h:8101%s
        done
        """
                .formatted(token, path);
    }

    /** Lets cron itself run the job, at the next minute. */
    private void runTheNightlyJob() {
        operator.run(
                "crontab -l >nightly; sed 's/^0 2/* */; s/$/ >>job.log 2>\\&1/' nightly | crontab -");
        operator.await("test -e job.log");
        operator.run("crontab nightly");
        operator.await("! pgrep -f 'backup-al[l]'");
        assertThat(operator.run("cat job.log; coterie backup-all backups --list"))
                .containsPattern("backups/\\S+ +complete");
    }
}
