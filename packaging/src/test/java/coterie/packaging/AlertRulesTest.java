package coterie.packaging;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Counts the alerts that promtool raises for the metrics of 18 members in two regions. */
@Tag("ci")
class AlertRulesTest {

    private static final int MEMBERS = 18;
    private static final int MINUTES = 25 * 60;

    @TempDir private Path directory;
    private final Map<String, Long> series = new LinkedHashMap<>();
    private String cluster = "one";
    private int running = MEMBERS;

    @BeforeEach
    void reportHealth() {
        setOnAll("up", "", 1);
        setOnAll("coterie_members", "state='active'", MEMBERS);
        setOnAll("coterie_peers_unreachable", "", 0);
        setOnAll("coterie_peer_latency_seconds", "peer='n17'", 1);
        setOnAll("coterie_region_oldest", "region='east'", 0);
        setOnAll("coterie_region_members", "region='east'", 9);
        setOnAll("coterie_region_reachable_members", "region='east'", 9);
    }

    @Test
    void deadMemberRaisesOneAlert() throws Exception {
        killN18();

        assertFiring("CoterieNodeDown");
    }

    @Test
    void deadMemberThatIsNotScrapedRaisesEachAlertOnce() throws Exception {
        killN18();
        series.remove(name(18, "up", ""));

        assertFiring(
                "CoterieMemberUnreachable",
                "CoterieHintsOld",
                "CoterieRegionLags",
                "CoterieReclaimOverdue");
    }

    @Test
    void consequencesThatMayHaveAnotherCauseRaiseOneAlertEach() throws Exception {
        killN18();
        setOnAll("coterie_change_waits_for", "", 1);
        setOnAll("coterie_unverified_partitions", "", 3);
        setOnAll("coterie_backup_last_timestamp_seconds", "", -86_401);

        assertFiring(
                "CoterieNodeDown", "CoterieChangeStuck", "CoterieUnverified", "CoterieBackupOld");
    }

    @Test
    void removedTargetNeedsNoBackup() throws Exception {
        series.put(name(19, "coterie_backup_last_timestamp_seconds", ""), -86_401L);

        assertFiring();
    }

    @Test
    void deadMemberHidesNoOtherFault() throws Exception {
        killN18();
        series.put(name(1, "coterie_peers_unreachable", ""), 2L);
        series.put(name(1, "coterie_peer_latency_seconds", "peer='n17'"), 0L);
        series.put(name(1, "coterie_hints_oldest_age_seconds", "target='n17'"), 601L);
        series.put(name(2, "coterie_reclaim_overdue_seconds", "kind='expiry'"), 30_000L);
        series.put(name(2, "coterie_region_oldest", "region='west'"), 0L);
        series.put(name(2, "coterie_region_lag_seconds", "region='west'"), 601L);

        assertFiring(
                "CoterieNodeDown",
                "CoterieMemberUnreachable",
                "CoterieHintsOld",
                "CoterieReclaimOverdue",
                "CoterieRegionLags");
    }

    @Test
    void targetThatIsNoLongerAMemberHidesNothing() throws Exception {
        series.put(name(19, "up", ""), 0L);
        series.put(name(1, "coterie_peers_unreachable", ""), 1L);

        assertFiring("CoterieNodeDown", "CoterieMemberUnreachable");
    }

    @Test
    void deadMemberHidesNothingInAnotherCluster() throws Exception {
        killN18();
        cluster = "two";
        running = MEMBERS;
        reportHealth();
        setOnAll("coterie_peers_unreachable", "", 1);

        assertFiring("CoterieNodeDown", "CoterieMemberUnreachable");
    }

    @Test
    void unreachableRegionRaisesOneAlert() throws Exception {
        setOnAll("coterie_region_reachable_members", "region='east'", 0);

        assertFiring("CoterieRegionUnreachable");
    }

    /** Sets what the survivors report when n18 has been dead for hours. */
    private void killN18() {
        running--;
        series.keySet().removeIf(name -> name.contains("instance='n18'"));
        series.put(name(18, "up", ""), 0L);
        setOnAll("coterie_peer_latency_seconds", "peer='n18'", 0);
        setOnAll("coterie_hints_oldest_age_seconds", "target='n18'", 10_000);
        setOnAll("coterie_peers_unreachable", "", 1);
        setOnAll("coterie_region_reachable_members", "region='east'", 8);
        setOnAll("coterie_region_lag_seconds", "region='east'", 30_000);
        setOnAll("coterie_reclaim_overdue_seconds", "kind='tombstones'", 30_000);
    }

    private void setOnAll(String metric, String label, long value) {
        for (int node = 1; node <= running; node++) {
            series.put(name(node, metric, label), value);
        }
    }

    private String name(int node, String metric, String label) {
        return "%s{job='coterie',cluster='%s',instance='n%s',%s}"
                .formatted(metric, cluster, node, label);
    }

    /** Asserts that each of these alerts fires once, and that no other does. */
    private void assertFiring(String... alerts) throws Exception {
        Shell shell = new Shell(directory);
        shell.assumeInstalled("promtool");
        var input =
                series.entrySet().stream()
                        .map(entry ->
                                Map.of(
                                        "series",
                                        entry.getKey(),
                                        "values",
                                        entry.getValue() + "+0x" + MINUTES / 5))
                        .toList();
        var expected =
                Stream.of(alerts)
                        .map(alert -> Map.of("labels", "{alertname='" + alert + "'}", "value", 1))
                        .toList();
        var query =
                Map.of(
                        "expr",
                        "count by (alertname) (ALERTS{alertstate='firing'})",
                        "eval_time",
                        MINUTES + "m",
                        "exp_samples",
                        expected);
        new YAMLMapper()
                .writeValue(
                        directory.resolve("test.yml").toFile(),
                        Map.of(
                                "rule_files",
                                        List.of(
                                                Shell.PACKAGING_DIRECTORY
                                                        .resolve("monitoring/alerts.yml")
                                                        .toAbsolutePath()
                                                        .toString()),
                                "evaluation_interval", "5m",
                                "tests",
                                        List.of(
                                                Map.of(
                                                        "interval",
                                                        "5m",
                                                        "input_series",
                                                        input,
                                                        "promql_expr_test",
                                                        List.of(query)))));
        shell.run("promtool test rules test.yml");
    }
}
