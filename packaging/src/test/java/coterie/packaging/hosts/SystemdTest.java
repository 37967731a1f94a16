package coterie.packaging.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.manual.ManualPage;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Installs the package as {@code installing.md} says, on a Debian 13 without Java. */
@Tag("long")
@Tag("hosts")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SystemdTest {

    private static final String FUNCTIONS =
            """
            export DEBIAN_FRONTEND=noninteractive
            apt() { command apt -qy "$@"; }
            unit() { systemctl show coterie -P "$1"; }
            is() { test "$(unit "$1")" = "$2"; }
            journal() { journalctl -u coterie -o cat --after-cursor "$(cat cursor)" "$@"; }
            override() {
                printf '[Service]\\n%s\\n' "$1" | install -D /dev/stdin /run/systemd/system/coterie.service.d/test.conf
                systemctl daemon-reload
            }
            """;
    private static final String SERVES =
            "curl -fsS -m 20 http://127.0.0.1:8101/v1/kv/greetings/first | grep -x hello";

    @TempDir private static Path directory;
    private static @Nullable Box box;
    private static Host host;

    @BeforeAll
    static void install() throws IOException {
        box =
                Systems.usesOwn("test -d /run/systemd/system")
                        ? null
                        : Box.withSystemd("debian", "systemd");
        host = (box == null ? Host.local().in(directory) : box.host()).with(FUNCTIONS);
        host.copy(Systems.PACKAGE, "packaging/target/" + Systems.PACKAGE.getFileName());
        host.run(
                "echo COTERIE_JAVA_OPTS='%s' >/etc/default/coterie"
                        .formatted(Systems.JAVA_OPTIONS));
        host.run(ManualPage.named("installing").examples("## Debian").getFirst());
        host.await("curl -fsS http://127.0.0.1:8101/health/ready");
        host.run("coterie put greetings first hello");
    }

    @AfterAll
    static void shutDown() throws IOException {
        if (box != null) {
            box.close();
        }
    }

    @BeforeEach
    void start() {
        host.run(
                """
                journalctl -n 0 --show-cursor | sed -n 's/^-- cursor: //p' >cursor
                systemctl start coterie
                """);
        host.await(SERVES);
    }

    @AfterEach
    void undoOverrides() {
        host.run(
                """
                journal
                if rm /run/systemd/system/coterie.service.d/test.conf; then
                    systemctl daemon-reload
                    systemctl stop coterie
                fi
                """);
    }

    @Test
    void theInstallationCreatesTheAotCachesAlthoughJavaIsConfiguredLater() {
        assertThat(host.run("cat /proc/$(unit MainPID)/maps; ls /usr/share/coterie/lib/node"))
                .containsPattern("/lib/node/node-.*\\.aot\n")
                .containsPattern("(?m)^client-.*\\.aot$");
    }

    @Test
    void theSandboxIsInForceAndAllowsWhatANodeNeeds() {
        assertThat(host.run("cat /proc/$(unit MainPID)/status"))
                .contains("Seccomp:\t2", "NoNewPrivs:\t1", "CapBnd:\t0000000000000000");
        assertThat(host.run("! nsenter -m -t $(unit MainPID) touch /etc/coterie/new"))
                .contains("Read-only file system");

        assertThat(metricsAfterRestart())
                .contains("coterie_storage_blocking_reads_total 0.0")
                .doesNotContain("coterie_storage_reads_total 0.0");
        assertThat(host.run("journal")).doesNotContain("mincore", "not permitted");
    }

    @Test
    void withoutMincoreReadsBlockAndTheJournalHasOneWarning() {
        host.run("override SystemCallFilter=~mincore");

        assertThat(metricsAfterRestart())
                .contains("coterie_storage_deferred_reads_total 0.0")
                .doesNotContain("coterie_storage_blocking_reads_total 0.0");

        host.await("journal | grep mincore");
        assertThat(host.run("journal -p warning"))
                .containsOnlyOnce("mincore")
                .doesNotContain(" INFO ", "<4>", "ready http");
    }

    /** The value is then in LMDB, and not in the memtable. */
    private static String metricsAfterRestart() {
        host.run("systemctl restart coterie");
        host.await(SERVES);
        return host.run(SERVES + "; curl -fsS http://127.0.0.1:8101/metrics | grep _reads_total");
    }

    @Test
    void aKilledNodeIsRestarted() {
        signalAndAwaitRestart("KILL");

        assertThat(host.run("journal")).contains("status=9/KILL");
    }

    @Test
    void aCrashedNodeIsRestartedAndTheJournalNamesItsReport() {
        signalAndAwaitRestart("SEGV");

        assertThat(host.run("journal")).contains("status=1/FAILURE");
        assertThat(host.run("head -n 40 $(journal | sed -n '/is saved as/ { n; s/^# //p; }')"))
                .contains("SIGSEGV", "S U M M A R Y");
    }

    private static void signalAndAwaitRestart(String signal) {
        String pid = host.run("unit MainPID");
        host.run("kill -%s %s".formatted(signal, pid));
        host.await("! is MainPID %s && %s".formatted(pid, SERVES));
    }

    @Test
    void aStopEndsWithStatus0() {
        host.run("systemctl stop coterie; is Result success; is ActiveState inactive");
    }

    @Test
    void invalidSettingsEndWithStatus2AndNoRestart() {
        host.run("override Environment=COTERIE_STORAGE_SHARDS=many; systemctl restart coterie");

        assertStaysFailed(2);
        assertThat(host.run("journal -p warning")).contains("'many'");
    }

    /** The start fails only once, although the unit that waits for disks is started too. */
    private static void assertStaysFailed(int status) {
        host.await("is ActiveState failed && ! systemctl list-jobs | grep coterie");
        host.run("! systemctl is-active coterie-retry && is ActiveState failed");
        assertThat(host.run("unit ExecMainStatus")).isEqualTo(String.valueOf(status));
        assertThat(host.run("journal")).containsOnlyOnce("Failed with result");
    }

    @Test
    void theServiceWaitsForALateDiskUnlessItIsStopped() {
        // A box has no devices, so a file stands for the attachment.
        host.run(
                """
                systemctl stop coterie
                mv /var/lib/coterie /var/lib/coterie-disk
                mkdir /var/lib/coterie
                printf '%s\\n' '[Unit]' AssertPathExists=/run/coterie-disk '[Mount]' What=/var/lib/coterie-disk \\
                    Where=/var/lib/coterie Options=bind >/run/systemd/system/var-lib-coterie.mount
                systemctl daemon-reload
                """);
        try {
            host.run("! systemctl start coterie && test -z \"$(ls -A /var/lib/coterie)\"");
            host.run("touch /run/coterie-disk; systemctl start var-lib-coterie.mount");
            host.await(SERVES);

            host.run("rm /run/coterie-disk; systemctl stop var-lib-coterie.mount");
            host.run("! systemctl start coterie");
            host.await("systemctl is-active coterie-retry");
            host.run("systemctl stop coterie");
            host.await("! systemctl is-active coterie-retry");
            host.run("touch /run/coterie-disk; systemctl start var-lib-coterie.mount");
            host.run("is ActiveState inactive");
        } finally {
            host.run(
                    """
                    systemctl stop coterie var-lib-coterie.mount
                    rm -f /run/coterie-disk /run/systemd/system/var-lib-coterie.mount
                    systemctl daemon-reload
                    mv -T /var/lib/coterie-disk /var/lib/coterie
                    """);
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void aNodeThatHasLeftEndsWithStatus3AndAPurgeKeepsItsData() {
        host.run(
                """
                systemd-run -u second-node -p EnvironmentFile=/etc/default/coterie coterie serve --id n2 \
                    --data "$PWD/n2" --http 127.0.0.1:8102 --peer 127.0.0.1:9102 --join 127.0.0.1:9101
                """);
        try {
            host.await("coterie status | grep '^n2 *active'");
            host.await("coterie leave n1 --force --url http://127.0.0.1:8102");
            host.await("is ActiveState inactive");
            host.run("is Result success; systemctl start coterie");
            assertStaysFailed(3);
            assertThat(host.run("journal -p warning")).contains("coterie: ");
        } finally {
            host.run("systemctl stop second-node");
        }

        // The other directory gives the service a running node again.
        host.run(
                """
                mv /var/lib/coterie n1
                mv n2 /var/lib/coterie
                override 'Environment=COTERIE_ID=n2 COTERIE_PEER=127.0.0.1:9102'
                systemctl start coterie
                """);
        host.await(SERVES);
        host.run(
                """
                apt purge coterie
                is MainPID 0
                test -f /var/lib/coterie/coterie.folder
                test ! -e /usr/share/coterie
                rm /run/systemd/system/coterie.service.d/test.conf
                """);
    }
}
