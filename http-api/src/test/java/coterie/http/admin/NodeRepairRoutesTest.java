package coterie.http.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.Command;
import coterie.cluster.status.Lag;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.Losses;
import coterie.http.ApiServer;
import coterie.http.FakeRepairService;
import coterie.http.RawClient;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import coterie.storage.row.PendingRepair;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** The status endpoints and metrics of hints and anti-entropy repair. */
class NodeRepairRoutesTest {

    private ApiServer api;

    @BeforeEach
    void start() {
        api = new ApiServer(3);
    }

    @AfterEach
    void stop() {
        api.close();
    }

    private void addPendingRepair(int partition, String peer, PendingRepair.Reason reason) {
        api.repair.pendingRepairs.add(
                new PendingRepair(new PartitionId(partition), new NodeId(peer), reason));
    }

    @Test
    void nodeWithoutHintsOrPendingRepairsReturnsEmptyLists() {
        assertThat(api.request("GET", "/v1/hints").text())
                .isEqualTo("{\"targets\":[],\"unverified\":[]}");
    }

    @Test
    void hintsAreCountedByTargetWithTheAgeOfTheOldest() {
        api.repair.setHints("n2", 17, 20_480, 12_999);
        String targets =
                "[{\"target\":\"n2\",\"hints\":17,\"bytes\":20480,\"oldestAgeSeconds\":12}]";
        assertThat(api.request("GET", "/v1/hints").text())
                .isEqualTo("{\"targets\":" + targets + ",\"unverified\":[]}");
        assertThat(api.request("GET", "/v1/node").json().get("hints")).hasToString(targets);
        assertThat(api.request("GET", "/metrics").text())
                .contains(
                        "coterie_hints{target=\"n2\"} 17.0",
                        "coterie_hints{target=\"n3\"} 0.0",
                        "coterie_hints_bytes{target=\"n2\"} 20480.0",
                        "coterie_hints_oldest_age_seconds{target=\"n2\"} 12.0");
    }

    @Test
    void hintMetricsTrackMembershipChanges() {
        String metrics = "/metrics";
        assertThat(api.request("GET", metrics).text()).contains("coterie_hints{target=\"n3\"} 0.0");
        RingChange join = new RingChange.Join(Member.of(new NodeId("n4")));
        api.store.commit(new Command.Begin(join, null));
        assertThat(api.request("GET", metrics).text())
                .contains(
                        "coterie_hints{target=\"n4\"} 0.0",
                        "coterie_hints_bytes{target=\"n4\"} 0.0",
                        "coterie_hints_oldest_age_seconds{target=\"n4\"} 0.0")
                .doesNotContain("coterie_hints{target=\"n1\"}");
        api.repair.setHints("n4", 2, 300, 5_000);
        api.store.commit(new Command.Cancel());
        assertThat(api.request("GET", metrics).text())
                .contains("coterie_hints{target=\"n4\"} 2.0", "coterie_hints{target=\"n2\"} 0.0");
        api.repair.hints = List.of();
        assertThat(api.request("GET", metrics).text())
                .contains("coterie_hints{target=\"n2\"} 0.0")
                .doesNotContain("target=\"n4\"");
    }

    @Test
    void hintAgeIsZeroWhenClockWasSetBack() {
        api.repair.setHints("n2", 1, 100, -5_000);
        assertThat(api.request("GET", "/v1/hints").json().at("/targets/0/oldestAgeSeconds").asInt())
                .isZero();
    }

    @Test
    void pendingRepairIsListedOncePerUnverifiedReplica() {
        addPendingRepair(3, "n2", PendingRepair.Reason.MISSED_HINT);
        addPendingRepair(5, "n2", PendingRepair.Reason.POSSIBLE_DATA_LOSS);
        addPendingRepair(5, "n3", PendingRepair.Reason.POSSIBLE_DATA_LOSS);
        String unverified =
                "[{\"target\":\"n1\",\"partition\":5},{\"target\":\"n2\",\"partition\":3}]";
        assertThat(api.request("GET", "/v1/hints").json().get("unverified"))
                .hasToString(unverified);
        assertThat(api.request("GET", "/v1/node").json().get("unverified")).hasToString(unverified);
        assertThat(api.request("GET", "/metrics").text())
                .contains("coterie_unverified_partitions 2.0");
    }

    @Test
    void antiEntropyRoundCanBeStartedAndPolled() {
        assertThat(api.request("GET", "/v1/anti-entropy").text())
                .isEqualTo(
                        "{\"round\":6,\"running\":false,\"exchangesDone\":2,\"exchangesTotal\":2,"
                                + "\"keysRepaired\":3,\"falseRepairs\":1}");
        RawClient.Response started = api.request("POST", "/v1/anti-entropy");
        assertThat(started.status()).isEqualTo(202);
        assertThat(started.text()).isEqualTo("{\"round\":7}");
        assertThat(api.request("GET", "/v1/anti-entropy").text())
                .startsWith("{\"round\":7,\"running\":true,\"exchangesDone\":0");
    }

    private static PeerRepairStatus session(
            int partition, String peer, long verifiedAtMillis, String outcome) {
        return new PeerRepairStatus(
                new PartitionId(partition), new NodeId(peer), verifiedAtMillis, outcome);
    }

    @Test
    void nodeStatusListsRepairSessionsAndOldestVerification() {
        long now = FakeRepairService.NOW_MILLIS;
        api.repair.sessions =
                List.of(
                        session(0, "n2", now - 60_000, "VERIFIED"),
                        session(1, "n3", now - 90_000, "TIMED_OUT"));
        api.repair.trees = Map.of(0, true, 1, false);
        JsonNode antiEntropy = api.request("GET", "/v1/node").json().get("antiEntropy");
        assertThat(antiEntropy.get("round").asInt()).isEqualTo(6);
        assertThat(antiEntropy.get("trees")).isEqualTo(json("{\"trusted\":1,\"rebuilding\":1}"));
        assertThat(antiEntropy.get("oldestVerifiedAt").asString())
                .isEqualTo("2026-11-21T09:58:30.123Z");
        assertThat(antiEntropy.get("neverVerified").asInt()).isZero();
        assertThat(antiEntropy.get("exchanges").get(1))
                .isEqualTo(
                        json(
                                "{\"partition\":1,\"peer\":\"n3\","
                                        + "\"verifiedAt\":\"2026-11-21T09:58:30.123Z\",\"last\":\"timed-out\"}"));
        assertThat(api.request("GET", "/metrics").text())
                .contains(
                        "coterie_anti_entropy_oldest_verified_age_seconds 90.0",
                        "coterie_anti_entropy_never_verified 0.0",
                        "coterie_anti_entropy_untrusted_trees 1.0",
                        "coterie_background_bytes_per_second 1048576.0");
    }

    @Test
    void neverVerifiedPartitionHasNoVerificationTime() {
        api.repair.sessions =
                List.of(
                        session(0, "n2", FakeRepairService.NOW_MILLIS, "VERIFIED"),
                        session(1, "n3", 0, ""));
        JsonNode antiEntropy = api.request("GET", "/v1/node").json().get("antiEntropy");
        assertThat(antiEntropy.get("oldestVerifiedAt").isNull()).isTrue();
        assertThat(antiEntropy.get("neverVerified").asInt()).isEqualTo(1);
        assertThat(antiEntropy.get("exchanges").get(1))
                .isEqualTo(
                        json(
                                "{\"partition\":1,\"peer\":\"n3\",\"verifiedAt\":null,\"last\":null}"));
    }

    @Test
    void statusIsReportedAlthoughAWriterNeverResponds() {
        api.repair.sessions = List.of(session(0, "n2", 0, ""), session(1, "n3", 0, ""));
        api.repair.trees = Map.of(0, true);

        assertThat(api.request("GET", "/v1/node").json().at("/antiEntropy/trees"))
                .isEqualTo(json("{\"trusted\":1,\"rebuilding\":0}"));
        assertThat(api.request("GET", "/metrics").text())
                .contains("coterie_anti_entropy_never_verified 2.0");
    }

    @Test
    void rowsOfAGaugeFollowTheSnapshotAfterAGarbageCollection() {
        assertThat(api.request("GET", "/metrics").text()).contains("hints{target=\"n2\"} 0.0");
        api.repair.setHints("n2", 17, 20_480, 0);
        System.gc();

        assertThat(api.request("GET", "/metrics").text()).contains("hints{target=\"n2\"} 17.0");
    }

    private static JsonNode json(String text) {
        return new RawClient.Response(200, Map.of(), text.getBytes(StandardCharsets.UTF_8)).json();
    }

    @Test
    void replicasHeaderListsFallbackWithThePrimaryItReplaces() {
        api.store.fallbackForN2 = new NodeId("n4");
        assertThat(api.put("/v1/kv/b/k", "x").header("Coterie-Replicas"))
                .isEqualTo("n1,n4(for n2)");
        assertThat(api.request("GET", "/v1/kv/b/k").header("Coterie-Replicas"))
                .isEqualTo("n1,n4(for n2)");
        for (String kind : List.of("sloppy", "strict")) {
            api.put("/v1/kv/b/k", "y", "Coterie-Quorum: " + kind);
            assertThat(api.store.puts.getLast().options().kind())
                    .hasToString(kind.toUpperCase(java.util.Locale.ROOT));
        }
    }

    @Test
    void lagIsInTheMetricsAndTheSafetyReport() {
        api.repair.lag =
                new LagReport(List.of(new Lag("n1", Lag.Kind.STRONG, 7_000)), 0, List.of());

        assertThat(api.request("GET", "/metrics").text())
                .contains(
                        "coterie_region_lag_seconds{region=\"home\"} 7.0",
                        "coterie_region_oldest{region=\"home\"} 1.0");
        assertThat(api.request("GET", "/v1/cluster/safety").text())
                .contains("\"regions\":[{\"name\":\"home\"", "\"oldest\":true,\"lagSeconds\":7");
    }

    @Test
    void aScrubCanBeStartedAndItsUnrepairedRowsAreReported() {
        assertThat(api.request("POST", "/v1/node/scrub").text()).contains("\"running\":true");

        api.repair.scrub = new ScrubStatus(false, 1, 90, 3, 2, 5_000, true, Losses.NONE);

        assertThat(api.request("GET", "/v1/node/scrub").json())
                .isEqualTo(api.request("GET", "/v1/node").json().get("scrub"));
        assertThat(api.request("GET", "/metrics").text())
                .contains("coterie_storage_unrepaired_rows 2.0");
        assertThat(api.request("GET", "/v1/cluster/safety").text())
                .contains("\"degraded\",\"text\":\"n1 has 2 corrupt rows");
    }

    @Test
    void lostKeysAreNamedOnlyForTheCallersBuckets() {
        Losses lost = new Losses(3, List.of("a/k", "b/k"), List.of("b/s"), List.of(7));

        assertThat(lost.namingOnly("a"::equals).describe())
                .isEqualTo("a/k, at least 2 unlisted keys, unknown keys of the partitions [7]");
    }

    @Test
    void unconfirmedKeysAreListedApartAndOnlyForTheCallersBuckets() {
        Losses lost = new Losses(1, List.of(), List.of(), List.of(), List.of("a/k", "b/k"));
        api.repair.scrub = new ScrubStatus(false, 1, 90, 0, 0, 5_000, true, Losses.NONE.plus(lost));

        assertThat(api.request("GET", "/v1/node/scrub").json().path("lost"))
                .hasToString(
                        "{\"keyCount\":1,\"keys\":[],\"strongKeys\":[],\"partitions\":[],"
                                + "\"unconfirmedKeys\":[\"a/k\",\"b/k\"]}");
        assertThat(lost.namingOnly("a"::equals).describe())
                .isEqualTo(
                        "at least 1 unlisted key, possibly including a/k (unconfirmed until all"
                                + " replicas respond)");
    }

    @Test
    void lostKeyIsNamedAndAtRiskUntilItIsAcceptedInAClusterWithoutStrongKeys() {
        Losses lost = new Losses(1, List.of("b/k"), List.of(), List.of());
        api.repair.scrub = new ScrubStatus(false, 1, 90, 1, 0, 5_000, true, lost);
        String accept =
                "/v1/cluster/accept-loss?epoch="
                        + api.request("GET", "/v1/cluster").json().get("epoch");

        assertThat(api.request("GET", "/v1/node").text()).contains("\"b/k\"");
        assertThat(api.request("GET", "/v1/cluster/safety").text())
                .contains("\"at-risk\",\"text\":\"n1 has lost data")
                .doesNotContain("corrupt row");
        assertThat(api.request("POST", accept).status()).isEqualTo(202);
        assertThat(api.request("POST", accept).status()).isEqualTo(409);
    }

    @Test
    void acceptanceThatTheMetadataLogHasNotCommittedIsNoSuccess() {
        api.repair.acceptance = () -> LossAcceptance.Result.RANGES_REMAIN;
        String accept =
                "/v1/cluster/accept-loss?epoch="
                        + api.store.metadata().membership().epoch().value();

        var response = api.request("POST", accept);

        assertThat(response.status()).isEqualTo(409);
        assertThat(response.text()).contains("check the status again");
    }

    @ParameterizedTest
    @CsvSource({"ACCEPTED, 0", "STRONG_KEYS_REMAIN, 2"})
    void responseToAcceptedRangesHasANewEpochOnlyIfStrongKeysWereGivenUp(
            LossAcceptance.Result result, int later) {
        api.store.commit(new Command.SetStrongCopies(3));
        api.store.commit(new Command.SetDisk(new NodeId("n1"), 7));
        api.store.commit(new Command.Lost(Set.of(PartitionId.of(0)), 3, Set.of()));
        Epoch epoch = api.store.metadata().membership().epoch();
        api.repair.acceptance =
                () -> {
                    api.store.commit(new Command.AcceptLostRanges(epoch, null));
                    return result;
                };

        var response = api.request("POST", "/v1/cluster/accept-loss?epoch=" + epoch.value());

        assertThat(response.text())
                .isEqualToIgnoringWhitespace("{\"epoch\":" + (epoch.value() + later) + "}");
    }

    @Test
    void acceptanceWaitsForAnEpochThatTheNodeHasNotLearnedYet() {
        Losses lost = new Losses(1, List.of("b/k"), List.of(), List.of());
        api.repair.scrub = new ScrubStatus(false, 1, 90, 1, 0, 5_000, true, lost);
        String accept =
                "/v1/cluster/accept-loss?epoch="
                        + api.store.metadata().membership().epoch().next().value();

        try (RawClient client = api.client()) {
            client.send(
                    "POST "
                            + accept
                            + " HTTP/1.1\r\nHost: localhost\r\nCoterie-Timeout-Ms: 30000\r\nContent-Length: 0\r\n\r\n");
            assertThat(api.request("POST", accept, "Coterie-Timeout-Ms: 200").status())
                    .isEqualTo(409);
            api.store.commit(new Command.BeginEpoch());

            assertThat(client.receive().status()).isEqualTo(202);
        }
    }
}
