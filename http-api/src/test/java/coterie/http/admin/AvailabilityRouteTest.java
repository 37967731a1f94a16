package coterie.http.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Health;
import coterie.cluster.status.StrongStatus;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import coterie.storage.row.PendingRepair;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/**
 * Follows each input of the forecast from what the members report to the response. n3 is
 * unreachable, and the other members all send the report of n1.
 */
class AvailabilityRouteTest {
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final String LIMITED = "a running replica is full or still refilling";
    private static final Command SLOPPY_BUCKET =
            new Command.SetBucket("sloppy", BucketProperties.DEFAULT.withKind(Quorum.Kind.SLOPPY));

    private final FakeStrongKeys strong = new FakeStrongKeys();
    @AutoClose private final ApiServer api = new ApiServer(3, strong);

    AvailabilityRouteTest() {
        api.store.commit(SLOPPY_BUCKET);
    }

    private JsonNode forecast(String query) {
        return api.request("GET", "/v1/cluster/availability" + query).json();
    }

    /** Each impact that stops something, as in "default reads 12.5: too few primaries run". */
    private static List<String> stopped(JsonNode forecast) {
        List<String> lines =
                forecast.get("keys")
                        .valueStream()
                        .<String>mapMulti((keys, add) -> {
                            for (String kind : List.of("reads", "writes")) {
                                JsonNode impact = keys.get(kind);
                                if (impact.get("stoppedPercent").asDouble() > 0) {
                                    add.accept(
                                            "%s %s %s: %s"
                                                    .formatted(
                                                            keys.path("bucket")
                                                                    .asString(
                                                                            keys.get("scope")
                                                                                    .asString()),
                                                            kind,
                                                            impact.get("stoppedPercent"),
                                                            impact.get("reason").asString()));
                                }
                            }
                        })
                        .toList();
        assertThat(forecast.get("available").asBoolean()).isEqualTo(lines.isEmpty());
        return lines;
    }

    private void useStrongKeys(int copies) {
        api.store.commit(new Command.SetStrongCopies(copies));
        api.store.commit(new Command.SetDisk(N2, 1));
    }

    @Test
    void twoHealthyMembersServeEverything() {
        useStrongKeys(3);

        assertThat(stopped(forecast(""))).isEmpty();
        assertThat(stopped(forecast("?without=n3"))).isEmpty();
    }

    @Test
    void refillingMemberStopsTheStrictReadsOfItsPartition() {
        api.repair.pendingRepairs.add(PendingRepair.withUnknownPeer(PartitionId.of(0)));

        assertThat(stopped(forecast("?without=n3")))
                .containsExactly("default reads 12.5: " + LIMITED);
    }

    @Test
    void memberThatFetchesStrongKeysStopsThem() {
        useStrongKeys(3);
        strong.status = new StrongStatus(0, 0, 1, 0);

        assertThat(stopped(forecast("?without=n3")))
                .containsExactly(
                        "strong reads 100.0: " + LIMITED, "strong writes 100.0: " + LIMITED);
    }

    @Test
    void fullMemberStopsWritesAndStrongKeys() {
        useStrongKeys(3);
        api.isFull = true;

        assertThat(stopped(forecast("?without=n3")))
                .allMatch(line -> line.endsWith(" 100.0: " + LIMITED))
                .map(line -> line.substring(0, line.indexOf(" 100")))
                .containsExactly(
                        "sloppy writes", "default writes", "strong reads", "strong writes");
    }

    @Test
    void strongKeysHaveTheirOwnNumberOfCopies() {
        useStrongKeys(1);

        JsonNode forecast = forecast("");

        assertThat(forecast.at("/keys/2/n").asInt()).isOne();
        assertThat(stopped(forecast)).hasSize(2).allMatch(line -> line.startsWith("strong"));
    }

    @ParameterizedTest
    @EnumSource(names = {"DISK_HUNG", "DISK_FAILED"})
    void memberWithAnUnusableDiskCountsAsDown(Health health) {
        api.store.healthByMember.put(N2, health);

        for (String query : List.of("", "?without=n3")) {
            assertThat(forecast(query).get("down")).hasToString("[\"n2\",\"n3\"]");
            assertThat(stopped(forecast(query))).hasSize(4);
        }
    }

    @Test
    void memberThatSendsNoReportCountsAsDown() {
        api.store.unreachableMembers = List.of();

        assertThat(forecast("").get("down")).isEmpty();
        assertThat(stopped(forecast("?without=n2"))).hasSize(4);
    }

    @Test
    void memberThatIsNotReadyCountsAsDown() {
        api.gate.drain();

        assertThat(forecast("?without=n3").get("down")).hasToString("[\"n1\",\"n2\",\"n3\"]");
    }

    @Test
    void lostMajorityOfVotersStopsOnlyStrictBuckets() {
        api.store.voters = List.of(N3);

        assertThat(stopped(forecast("")))
                .containsExactly(
                        "default reads 100.0: most voters are down",
                        "default writes 100.0: most voters are down");
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 1"})
    void fallbacksTakeWritesOnlyIfHintsAreEnabled(boolean areEnabled, int stoppedKinds) {
        try (ApiServer five = new ApiServer(5)) {
            five.store.areHintsEnabled = areEnabled;
            five.store.commit(SLOPPY_BUCKET);

            assertThat(stopped(five.request("GET", "/v1/cluster/availability?without=n2").json()))
                    .filteredOn(line -> line.contains("sloppy writes"))
                    .hasSize(stoppedKinds);
        }
    }

    @Test
    void zoneAndRegionSelectTheirMembers() {
        Member joiner = new Member(new NodeId("n4"), "rack-2", 100);
        api.store.commit(new Command.Begin(new RingChange.Join(joiner), null));

        assertThat(forecast("?zone=rack-2").get("without")).hasToString("[\"n4\"]");
        assertThat(forecast("?region=" + Member.HOME_REGION).get("without")).hasSize(4);
    }
}
