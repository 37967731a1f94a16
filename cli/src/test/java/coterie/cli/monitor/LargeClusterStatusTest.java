package coterie.cli.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.testkit.CliResult;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.membership.ClockStatus;
import coterie.cluster.status.Health;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.StrongStatus;
import coterie.console.MemberReports.MemberResponse;
import coterie.console.SafetyAssessment;
import coterie.console.SafetyReport;
import coterie.document.ClusterDocument;
import coterie.document.CorruptionDocument;
import coterie.document.HintsDocument;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** Runs {@code status} on the real assessment of synthetic reports. */
class LargeClusterStatusTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String[] ZONE_C = {"n3", "n6", "n9", "n12", "n15", "n18"};
    private static final String ZONE_C_IS_DOWN =
            "  The zone c is down: its 6 members are unreachable (n3, n6, n9, n12, n15, n18)."
                    + " Restart them, or restore the network.";

    private List<Member> members = members(18, i -> "cab".substring(i % 3, i % 3 + 1), _ -> "home");
    private List<String> down = List.of(ZONE_C);
    private boolean isPreviousRelease;

    @Test
    void zoneThatIsDownLeadsAndEachTargetOfHintsHasOneLine() throws IOException {
        List<String> health = health();

        assertThat(health).startsWith("health: degraded", ZONE_C_IS_DOWN).hasSize(2 + 6);
        assertThat(health)
                .contains(
                        "  12 members hold 24 hints for n9. Delivery is automatic once that member accepts writes.");
    }

    @Test
    void forecastLeadsWithTheZoneToo() throws IOException {
        assertThat(health("--without=n1"))
                .containsExactlyElementsOf(health())
                .contains(ZONE_C_IS_DOWN);
    }

    @Test
    void zoneWithASurvivorIsNotDown() throws IOException {
        down = down.subList(0, 5);

        assertThat(health())
                .noneMatch(line -> line.contains("zone"))
                .filteredOn(line -> line.contains(" is unreachable. "))
                .hasSize(5);
    }

    @Test
    void zoneOfOneMemberIsReportedAsThatMember() throws IOException {
        members = members(6, i -> "z" + i, _ -> "home");
        down = List.of("n3");

        assertThat(health().get(1)).startsWith("  n3 is unreachable. ");
    }

    @Test
    void otherFaultsFollowTheZone() throws IOException {
        down = Stream.concat(down.stream(), Stream.of("n10")).toList();

        List<String> health = health();

        assertThat(health).startsWith("health: at-risk", ZONE_C_IS_DOWN);
        assertThat(health.get(2)).contains("no majority");
        assertThat(health.get(3)).startsWith("  n10 is unreachable. ");
    }

    @Test
    void regionLeadsAndZonesOfTheSameNameAreToldApart() throws IOException {
        members = members(12, i -> i % 3 == 0 ? "c" : "a", i -> i <= 6 ? "home" : "east");
        down = List.of("n3", "n6", "n7", "n8", "n9", "n10", "n11", "n12");

        List<String> health = health();

        assertThat(health.get(1)).startsWith("  The region east is unreachable. ");
        assertThat(health.get(2))
                .startsWith("  The zone c of the region home is down: its 2 members ");
        assertThat(health).filteredOn(line -> line.contains("The zone")).hasSize(1);
    }

    @Test
    void fiveMembersKeepEveryReasonAndSixDoNot() throws IOException {
        down = List.of("n4", "n5");
        members = members(5, i -> i == 4 || i == 5 ? "b" : "a", _ -> "home");
        assertThat(health().stream().skip(1))
                .containsExactlyElementsOf(
                        assessment().reasons().stream()
                                .map(reason -> "  " + reason.text())
                                .toList());

        members = members(6, i -> i == 4 || i == 5 ? "b" : "a", _ -> "home");
        assertThat(health().get(1)).startsWith("  The zone b is down");
    }

    @Test
    void membersAreInTheOrderOfTheirNumbers() throws IOException {
        down = List.of("n2", "n10");

        assertThat(health())
                .map(line -> line.replaceAll(".*?(n\\d+).*", "$1"))
                .endsWith("n2", "n10", "n2", "n10");
    }

    @Test
    void reasonsOfThePreviousReleaseArePrintedUngrouped() throws IOException {
        isPreviousRelease = true;

        assertThat(health()).startsWith("health: degraded").hasSize(1 + 6 + 12 * 6);
    }

    @Test
    void jsonKeepsEveryReason() throws IOException {
        JsonNode reasons = JSON.readTree(status("--json")).path("reasons");

        assertThat(reasons.findValuesAsString("text"))
                .hasSize(6 + 12 * 6)
                .isEqualTo(
                        assessment().reasons().stream()
                                .map(SafetyAssessment.Reason::text)
                                .toList());
    }

    private static List<Member> members(
            int count, IntFunction<String> zone, IntFunction<String> region) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> new Member(new NodeId("n" + i), zone.apply(i), 1, region.apply(i)))
                .toList();
    }

    private List<String> health(String... options) throws IOException {
        return status(options).lines().takeWhile(line -> line.matches("(health:| ) .*")).toList();
    }

    private String status(String... options) throws IOException {
        Map<String, String> documents =
                Map.of(
                        "/v1/cluster",
                        JSON.writeValueAsString(cluster()),
                        "/v1/cluster/safety",
                        safetyDocument(),
                        OutageOptions.PATH,
                        """
                        {"down":[],"without":["n1"],"available":true,"keys":[],"warnings":[]}
                        """);
        HttpServer node =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        byte[] body =
                                documents
                                        .getOrDefault(exchange.getRequestURI().getPath(), "{}")
                                        .getBytes(UTF_8);
                        exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                        exchange.sendResponseHeaders(200, body.length);
                        exchange.getResponseBody().write(body);
                    }
                });
        node.start();
        try {
            String url = "--url=http://127.0.0.1:" + node.getAddress().getPort();
            CliResult result =
                    CliResult.run(
                            Stream.concat(Stream.of("status", url), Stream.of(options))
                                    .toArray(String[]::new));
            result.assertSuccess();
            return result.out();
        } finally {
            node.stop(0);
        }
    }

    private String safetyDocument() {
        ObjectNode safety = JSON.valueToTree(assessment());
        if (isPreviousRelease) {
            safety.remove("summary");
            safety.path("reasons")
                    .forEach(reason -> ((ObjectNode) reason).retain("verdict", "text"));
        }
        return safety.toString();
    }

    private ClusterDocument cluster() {
        List<ClusterDocument.Member> rows =
                members.stream()
                        .map(member ->
                                new ClusterDocument.Member(
                                        member.id().value(),
                                        null,
                                        null,
                                        member.zone(),
                                        member.region(),
                                        1,
                                        "active",
                                        false,
                                        !down.contains(member.id().value()),
                                        8,
                                        null,
                                        null))
                        .toList();
        return new ClusterDocument(
                "test", 1, 256, null, rows, null, List.of(), List.of(), "n1", List.of(), null);
    }

    private SafetyAssessment assessment() {
        SortedMap<NodeId, MemberResponse<SafetyReport>> responses = new TreeMap<>();
        for (Member member : members) {
            responses.put(
                    member.id(),
                    down.contains(member.id().value())
                            ? new MemberResponse<>(ReplicaState.UNREACHABLE, null)
                            : new MemberResponse<>(ReplicaState.OK, survivorReport()));
        }
        return SafetyAssessment.of(
                Membership.initial(Ring.initial(members, 256)),
                new TreeSet<>(Set.of(3)),
                responses,
                _ -> Health.HEALTHY);
    }

    private SafetyReport survivorReport() {
        return new SafetyReport(
                true,
                false,
                Set.of(),
                0,
                down.stream().map(id -> new HintsDocument.Target(id, 2, 100, 9)).toList(),
                Map.of(),
                Map.of(),
                AntiEntropyStatus.NONE,
                StrongStatus.NONE,
                List.of(),
                ClockStatus.HEALTHY,
                List.of(),
                CorruptionDocument.NONE,
                0,
                0,
                List.of(),
                Health.HEALTHY,
                LagReport.UNKNOWN,
                Map.of(),
                List.of(),
                false);
    }
}
