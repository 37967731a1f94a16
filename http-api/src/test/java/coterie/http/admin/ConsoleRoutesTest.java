package coterie.http.admin;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.status.Health;
import coterie.cluster.status.ReadCheckCount;
import coterie.http.ApiServer;
import coterie.http.FakeRepairService;
import coterie.http.RawClient;
import coterie.http.ReadCheckCounts;
import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The console's static files, and the endpoints that aggregate the members' reports. n3 is
 * unreachable.
 */
class ConsoleRoutesTest {

    @AutoClose private final ApiServer api = new ApiServer(3);

    @Test
    void fileIsGzippedWhenAcceptedAndSupportsIfNoneMatch() throws IOException {
        RawClient.Response plain = api.request("GET", "/", "Accept-Encoding: gzip;q=0, br");
        RawClient.Response gzipped = api.request("GET", "/", "Accept-Encoding: br, gzip");

        assertThat(plain.text()).startsWith("<!doctype html>");
        assertThat(plain.requiredHeader("Content-Security-Policy"))
                .contains("default-src 'none'")
                .doesNotContain("unsafe");
        assertThat(new GZIPInputStream(new ByteArrayInputStream(gzipped.body())).readAllBytes())
                .isEqualTo(plain.body());
        assertThat(
                        api.request("GET", "/", "If-None-Match: " + plain.requiredHeader("ETag"))
                                .status())
                .isEqualTo(304);
        assertThat(
                        api.request("GET", "/", "If-None-Match: " + gzipped.requiredHeader("ETag"))
                                .status())
                .isEqualTo(200);
    }

    @Test
    void onlyConsoleFilesAreServed() {
        for (String name :
                List.of("SafetyAssessment.class", "..%2Fhttp%2Fopenapi.json", "none.js", "..")) {
            assertProblem(api.request("GET", "/console/" + name), 404, "not-found", name);
        }
    }

    @Test
    void crossSiteRequestMayLoadOnlyTheIndexPage() {
        assertThat(api.request("GET", "/", "Sec-Fetch-Site: cross-site").status()).isEqualTo(200);
        assertProblem(
                api.request("GET", "/v1/caller", "Sec-Fetch-Site: cross-site"), 403, "forbidden");
    }

    @Test
    void aValueThatABrowserMightRunIsSandboxed() {
        for (String type : List.of("text/html", "image/svg+xml", "text/plain, text/html")) {
            String path = "/v1/kv/b/" + type.length();
            api.put(path, "x", "Content-Type: " + type);

            assertThat(api.request("GET", path).requiredHeader("Content-Security-Policy"))
                    .isEqualTo("sandbox");
        }
    }

    @Test
    void safetyListsUnreachableMembersAndTheirHints() {
        api.repair.hints =
                List.of(
                        new HintBacklog(
                                new NodeId("n3"), 2, 80, FakeRepairService.NOW_MILLIS - 9_000));

        JsonNode safety = api.request("GET", "/v1/cluster/safety").json();

        assertThat(safety.get("verdict").asString()).isEqualTo("degraded");
        assertThat(safety.at("/nodes/1/hints/0/oldestAgeSeconds").asInt()).isEqualTo(9);
        assertThat(safety.at("/nodes/2/state").asString()).isEqualTo("unreachable");
        assertThat(safety.at("/partitions/0/missing")).hasToString("[\"n3\"]");
    }

    @ParameterizedTest
    @CsvSource({
        "DISK_SLOW, slow, degraded",
        "DISK_HUNG, hung, at-risk",
        "DISK_FAILED, failed, at-risk"
    })
    void sickDiskIsNamedInSafetyMembersAndMetrics(Health health, String cause, String verdict) {
        api.store.health = health;

        JsonNode safety = api.request("GET", "/v1/cluster/safety").json();

        assertThat(safety.get("verdict").asString()).isEqualTo(verdict);
        assertThat(safety.findValuesAsString("text"))
                .anyMatch(text -> text.startsWith("n1 has a " + cause + " disk"));
        assertThat(api.request("GET", "/v1/cluster").json().at("/members/0/health").asString())
                .isEqualTo("disk-" + cause);
        assertThat(api.request("GET", "/metrics").text())
                .contains(
                        "coterie_health{state=\"disk-" + cause + "\"} 1",
                        "coterie_health{state=\"healthy\"} 0");
    }

    @Test
    void safetyReportsReplicasOnFailedDiskAsMissing() {
        api.hasDiskFailure = true;

        JsonNode safety = api.request("GET", "/v1/cluster/safety").json();

        assertThat(safety.get("verdict").asString()).isEqualTo("at-risk");
        assertThat(safety.at("/partitions/0/missing")).hasSize(3);
        assertThat(safety.findValuesAsString("text"))
                .contains("n1 has a shard whose disk has failed. Check the disk, and its log.");
    }

    @Test
    void loadReportCountsReadsAndWritesButNotStatusRequests() {
        api.put("/v1/kv/b/k", "x");
        api.request("GET", "/v1/kv/b/k");
        api.request("GET", "/v1/kv/b/k");
        api.request("GET", "/v1/cluster");

        JsonNode nodes = api.request("GET", "/v1/cluster/load").json().get("nodes");

        assertThat(nodes.at("/0/load/reads").asInt()).isEqualTo(2);
        assertThat(nodes.at("/0/load/writes").asInt()).isEqualTo(1);
        assertThat(nodes.at("/0/load/latency/13"))
                .hasToString("{\"millis\":10000.0,\"requests\":3}");
        assertThat(nodes.at("/2/load").isNull()).isTrue();
    }

    @Test
    void bucketListIsIncompleteWhenMemberIsUnreachable() {
        assertThat(api.request("GET", "/v1/buckets").text())
                .isEqualTo(
                        "{\"buckets\":[{\"name\":\"b\",\"strong\":false,\"properties\":{\"n\":3,\"r\":\"quorum\","
                                + "\"w\":\"quorum\",\"quorum\":\"strict\",\"conflict\":\"siblings\"}}],"
                                + "\"complete\":false}");
    }

    @Test
    void storageReportListsVersionAndSizesOfReachableMembers() {
        JsonNode nodes = api.request("GET", "/v1/cluster/storage").json().get("nodes");

        assertThat(nodes.at("/0/storage"))
                .hasToString(
                        "{\"version\":\"0.1.0\",\"keys\":7,\"diskBytes\":8192,\"freeBytes\":1048576}");
        assertThat(nodes.at("/2/storage").isNull()).isTrue();
    }

    @Test
    void stalenessSumsTheMembersAndLeavesOutEarlierSettings() {
        api.repair.readChecks =
                List.of(
                        ReadCheckCounts.of(
                                new ReadCheckCount.Setting("b", 3, 2, 1, false), 500, 4, 1, 14),
                        ReadCheckCounts.of(
                                new ReadCheckCount.Setting("c", 3, 1, 1, false), 9, 9, 0, 1));

        JsonNode staleness = api.request("GET", "/v1/cluster/staleness").json();

        JsonNode estimate = ((ObjectNode) staleness.get("rows").get(0)).remove("estimate");
        assertThat(estimate)
                .hasToString(
                        "{\"reads\":100000.0,\"staleReads\":800.0,\"unknownReads\":200.0,\"effectiveChecks\":1000.0,"
                                + "\"silentQuorum\":2,\"silentPrimary\":0,\"weakerWrite\":0,\"readsNeeded\":83552}");
        assertThat(staleness.get("rows"))
                .hasToString(
                        "[{\"bucket\":\"b\",\"n\":3,\"w\":2,\"r\":1,\"trial\":false,\"checked\":1000,"
                                + "\"stale\":8,\"unknown\":2,\"atMostPercent\":1.9,\"oldestMissedMillis\":14}]");
        assertThat(staleness.get("restarted")).hasToString("[\"c\"]");
        assertThat(staleness.get("notReporting")).hasToString("[\"n3\"]");
    }

    @Test
    void availabilityAddsTheNamedMembersToThoseThatAreDown() {
        JsonNode now = api.request("GET", "/v1/cluster/availability").json();
        JsonNode then = api.request("GET", "/v1/cluster/availability?without=n2").json();

        assertThat(now.get("available").asBoolean()).isTrue();
        assertThat(now.at("/warnings/0").asString())
                .isEqualTo(
                        "The failure of any one of n1, n2 would stop reads and writes:"
                                + " buckets with the default properties.");
        assertThat(then.get("available").asBoolean()).isFalse();
        assertThat(then.at("/keys/0/writes/stoppedPercent").asDouble()).isEqualTo(100);
    }

    @Test
    void availabilityNamesWritesThatFullMembersStopNow() {
        api.store.health = Health.DISK_FULL;

        JsonNode forecast = api.request("GET", "/v1/cluster/availability").json();

        assertThat(forecast.at("/warnings/0").asString())
                .startsWith("Writes fail for 100% of the keys, because a running replica is full");
    }

    @Test
    void availabilityKnowsThatFullMembersTakeNoWrites() {
        api.isFull = true;

        JsonNode forecast = api.request("GET", "/v1/cluster/availability?without=n3").json();

        assertThat(forecast.get("available").asBoolean()).isFalse();
        assertThat(forecast.at("/keys/0/reads/stoppedPercent").asDouble()).isZero();
        assertThat(forecast.at("/keys/0/writes/reason").asString())
                .isEqualTo("a running replica is full or still refilling");
    }

    @ParameterizedTest
    @CsvSource({
        "'without=n1,n9', no member 'n9'",
        "without=, no member ''",
        "zone=z, no zone 'z'",
        "region=r, no region 'r'"
    })
    void availabilityRejectsUnknownNames(String parameter, String detail) {
        assertProblem(
                api.request("GET", "/v1/cluster/availability?" + parameter),
                400,
                "bad-request",
                detail);
    }

    @Test
    void adviceUsesSamplesOfAllReachableMembers() {
        JsonNode advice = api.request("GET", "/v1/advice?fresh=50&after=1s&reads=90.5&n=3").json();

        assertThat(advice.get("samples").asInt()).isEqualTo(2 * ApiServer.SAMPLE_COUNT);
        assertThat(advice.get("wish"))
                .hasToString(
                        "{\"n\":3,\"afterMillis\":1000,\"freshPercent\":50.0,\"readsPercent\":90.5}");
        assertThat(advice.at("/cheapest/r").asInt()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "fresh=100.1, 0 to 100",
        "fresh=NaN, 0 to 100",
        "reads=-1, 0 to 100",
        "after=5, such as 500ms",
        "after=61s, above 60s",
        "n=x, a number",
        "bucket=a*, is not"
    })
    void invalidAdviceParameterIsRejectedWithAllowedValues(String parameter, String allowed) {
        assertProblem(
                api.request("GET", "/v1/advice?" + parameter),
                400,
                "bad-request",
                parameter.replaceAll(".*=", ""),
                allowed);
    }
}
