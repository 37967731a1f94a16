package coterie.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.membership.ClockStatus;
import coterie.cluster.status.Health;
import coterie.cluster.status.Lag;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.StrongStatus;
import coterie.console.MemberReports.MemberResponse;
import coterie.console.SafetyAssessment.Reason;
import coterie.document.CorruptionDocument;
import coterie.document.HintsDocument;
import coterie.http.protocol.Json;
import coterie.node.safety.Finding;
import coterie.node.safety.MemberFault;
import coterie.node.safety.Verdict;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SafetyAssessmentTest {

    private final SortedMap<NodeId, MemberResponse<SafetyReport>> responses = new TreeMap<>();
    private Health announcedHealth = Health.HEALTHY;

    private static SafetyReport report(
            boolean full,
            List<HintsDocument.Target> hints,
            Map<String, Set<Integer>> unverified,
            StrongStatus strong) {
        return report(full, hints, unverified, strong, new LagReport(List.of(), 7, List.of()));
    }

    private static SafetyReport report(LagReport lag) {
        return report(false, List.of(), Map.of(), StrongStatus.NONE, lag);
    }

    private static SafetyReport report(
            boolean full,
            List<HintsDocument.Target> hints,
            Map<String, Set<Integer>> unverified,
            StrongStatus strong,
            LagReport lag) {
        return new SafetyReport(
                true,
                full,
                Set.of(),
                0,
                hints,
                unverified,
                Map.of(),
                AntiEntropyStatus.NONE,
                strong,
                List.of(),
                ClockStatus.HEALTHY,
                List.of(
                        new RegionStatus("home", 3, 3, 0, 0, 0, 0),
                        new RegionStatus("east", 3, 3, 0, 0, 0, 0)),
                CorruptionDocument.NONE,
                0,
                0,
                List.of(),
                Health.HEALTHY,
                lag,
                Map.of(),
                List.of(),
                false);
    }

    private void setReport(String member, SafetyReport report) {
        responses.put(new NodeId(member), new MemberResponse<>(ReplicaState.OK, report));
    }

    private void setFailure(String member, ReplicaState state) {
        responses.put(new NodeId(member), new MemberResponse<>(state, null));
    }

    /** Members without a configured response count as healthy. */
    private SafetyAssessment assess(int members, Integer... replicaCounts) {
        List<Member> ringMembers =
                IntStream.rangeClosed(1, members)
                        .mapToObj(i -> Member.of(new NodeId("n" + i)))
                        .toList();
        return assess(ringMembers, replicaCounts);
    }

    private SafetyAssessment assess(List<Member> ringMembers, Integer... replicaCounts) {
        ringMembers.forEach(member ->
                responses.putIfAbsent(
                        member.id(),
                        new MemberResponse<>(
                                ReplicaState.OK,
                                report(false, List.of(), Map.of(), StrongStatus.NONE))));
        return SafetyAssessment.of(
                Membership.initial(Ring.initial(ringMembers, 8)),
                new TreeSet<>(List.of(replicaCounts)),
                responses,
                _ -> announcedHealth);
    }

    private static void assertVerdict(
            SafetyAssessment safety, Verdict verdict, String firstReason) {
        assertThat(safety.verdict()).isEqualTo(verdict);
        assertThat(safety.reasons().getFirst().text()).contains(firstReason);
    }

    @Test
    void aSickMemberWhoseReportIsLateIsNamedWithItsFault() {
        setFailure("n2", ReplicaState.TIMEOUT);
        announcedHealth = Health.DISK_SLOW;

        assertVerdict(assess(3, 3), Verdict.DEGRADED, "n2 has a slow disk");
    }

    @Test
    void reasonsHaveFieldsAndASmallClusterHasNoSummary() {
        setFailure("n3", ReplicaState.UNREACHABLE);
        HintsDocument.Target hints = new HintsDocument.Target("n3", 17, 100, 9);
        setReport("n1", report(true, List.of(hints), Map.of(), StrongStatus.NONE));

        assertThat(new String(Json.bytes(assess(3, 3)), StandardCharsets.UTF_8))
                .contains(
                        "\"kind\":\"unreachable\",\"member\":\"n3\",\"count\":8}",
                        "\"kind\":\"full-disk\",\"member\":\"n1\"}",
                        "\"kind\":\"hints\",\"member\":\"n1\",\"target\":\"n3\",\"count\":17}")
                .doesNotContain("summary");
    }

    @Test
    void summaryAddsUpTheHintsForATarget() {
        HintsDocument.Target hints = new HintsDocument.Target("n3", 17, 100, 9);
        setReport("n1", report(false, List.of(hints), Map.of(), StrongStatus.NONE));
        setReport("n2", report(false, List.of(hints), Map.of(), StrongStatus.NONE));

        assertThat(assess(6, 3).summary())
                .extracting(
                        Reason::verdict,
                        Reason::kind,
                        Reason::member,
                        Reason::target,
                        Reason::count)
                .containsExactly(tuple(Verdict.DEGRADED, "hints", null, "n3", 34L));
    }

    /** Renaming a finding or a fault would change the API. */
    @Test
    void everyKindIsDocumented() throws IOException {
        Stream<String> findings =
                Stream.of(Finding.class.getPermittedSubclasses())
                        .filter(type -> type != Finding.Reported.class)
                        .map(type -> type.getSimpleName().replaceAll("(.)([A-Z])", "$1-$2"));
        Stream<String> faults = Stream.of(MemberFault.values()).map(Json::enumLabel);
        try (InputStream in = getClass().getResourceAsStream("/coterie/http/openapi.json")) {
            assertThat(
                            Json.parseObject(in.readAllBytes())
                                    .at("/components/schemas/Reason")
                                    .toString())
                    .contains(
                            Stream.concat(findings, faults)
                                    .map(kind -> "`" + kind.toLowerCase(Locale.ROOT) + "`")
                                    .toList());
        }
    }

    @Test
    void clusterIsSafeWhenAllMembersAreHealthy() {
        assertThat(assess(4, 3).verdict()).isEqualTo(Verdict.SAFE);
        assertThat(assess(4, 3).reasons()).isEmpty();
    }

    @Test
    void missingReplicaDegradesAndAdditionalUnverifiedReplicaPutsPartitionAtRisk() {
        setFailure("n2", ReplicaState.TIMEOUT);
        assertVerdict(
                assess(3, 3),
                Verdict.DEGRADED,
                "n2 is unreachable. Restart it, or replace it. It stores a replica of 8 partitions");

        setReport("n1", report(false, List.of(), Map.of("n3", Set.of(5)), StrongStatus.NONE));

        assertVerdict(assess(3, 3), Verdict.AT_RISK, "in 1 partition.");
        assertThat(assess(3, 3).partitions().get(5).unverified()).containsExactly("n3");
        assertThat(assess(3, 3).partitions().get(5).missing()).containsExactly("n2");
    }

    @Test
    void unreachableMembersAreListedBeforeTheHintsTheyCause() {
        setReport(
                "n1",
                report(
                        false,
                        List.of(new HintsDocument.Target("n3", 3, 90, 7)),
                        Map.of(),
                        StrongStatus.NONE));
        setFailure("n3", ReplicaState.UNREACHABLE);
        assertThat(assess(3, 3).reasons().getFirst().text())
                .startsWith("n3 is unreachable. Restart it");

        setFailure("n2", ReplicaState.TIMEOUT);
        assertThat(assess(3, 3).reasons().getFirst().text())
                .startsWith("n2, n3 are unavailable. Restart them.");
    }

    @Test
    void eachReplicaCountIsAssessedSeparately() {
        assertVerdict(assess(3, 1, 3), Verdict.SAFE, "one copy");
        setFailure("n2", ReplicaState.UNREACHABLE);

        assertVerdict(assess(3, 1, 3), Verdict.AT_RISK, "N = 1");
        assertVerdict(assess(3, 2, 3), Verdict.AT_RISK, "N = 2");
    }

    @Test
    void tooFewMembersAreNotSafe() {
        assertVerdict(assess(1, 3), Verdict.AT_RISK, "no second copy");
        assertVerdict(assess(2, 3), Verdict.DEGRADED, "only 2 members");
    }

    @Test
    void unreachableStandbyLeavesClusterSafe() {
        setFailure("n9", ReplicaState.UNREACHABLE);
        List<Member> members =
                Stream.of("n1", "n2", "n3", "n9")
                        .map(id -> Member.of(new NodeId(id)).withWeight(id.equals("n9") ? 0 : 1))
                        .toList();

        assertVerdict(assess(members, 3), Verdict.SAFE, "n9 is unreachable");
    }

    @Test
    void memberThatCannotReportMakesVerdictUnknown() {
        setFailure("n2", ReplicaState.FAILED);
        setFailure("n3", ReplicaState.FAILED);
        assertVerdict(assess(3, 3), Verdict.UNKNOWN, "n2 does not report");

        setFailure("n3", ReplicaState.UNREACHABLE);
        assertVerdict(assess(3, 3), Verdict.UNKNOWN, "n2 does not report");
    }

    @Test
    void hintsFullDisksAndLostStrongKeysLowerTheVerdict() {
        setReport(
                "n1",
                report(
                        false,
                        List.of(new HintsDocument.Target("n2", 3, 90, 7)),
                        Map.of(),
                        StrongStatus.NONE));
        assertVerdict(assess(3, 3), Verdict.DEGRADED, "n1 holds 3 hints for n2");

        setReport("n1", report(true, List.of(), Map.of(), StrongStatus.NONE));
        assertVerdict(assess(3, 3), Verdict.DEGRADED, "full disk");

        setReport("n3", report(false, List.of(), Map.of(), new StrongStatus(0, 0, 2, 1)));
        assertVerdict(assess(3, 3), Verdict.AT_RISK, "strong keys in 1 partition");
    }

    @Test
    void nodeOnCopiedDirectoryReportsItsAwaitedMembers() {
        SafetyReport waitingReport =
                new SafetyReport(
                        true,
                        false,
                        Set.of(),
                        0,
                        List.of(),
                        Map.of(),
                        Map.of(),
                        AntiEntropyStatus.NONE,
                        StrongStatus.NONE,
                        List.of("n2"),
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
        NodeId self = new NodeId("n1");

        SafetyAssessment safety =
                SafetyAssessment.of(
                        Membership.initial(Ring.initial(List.of(Member.of(self)), 4)),
                        new TreeSet<>(Set.of(1)),
                        new TreeMap<>(
                                Map.of(
                                        self,
                                        new MemberReports.MemberResponse<>(
                                                ReplicaState.OK, waitingReport))),
                        _ -> announcedHealth);

        assertThat(safety.reasons())
                .anyMatch(reason ->
                        reason.text()
                                .startsWith(
                                        "n1 runs on a copied data directory, and waits for n2 "));
    }

    @Test
    void eachClockProblemDegradesTheCluster() {
        Map.of(
                        new ClockStatus(true, false, 0, 0),
                        "n2 has no cluster time",
                        new ClockStatus(false, true, 0, 0),
                        "n2 cannot renew its cluster time",
                        new ClockStatus(false, false, 28_800, 0),
                        "Most clocks have stepped forward",
                        new ClockStatus(false, false, 0, -90),
                        "The clock of n2 is 90 s behind")
                .forEach((clock, reason) -> {
                    setReport(
                            "n2",
                            new SafetyReport(
                                    true,
                                    false,
                                    Set.of(),
                                    0,
                                    List.of(),
                                    Map.of(),
                                    Map.of(),
                                    AntiEntropyStatus.NONE,
                                    StrongStatus.NONE,
                                    List.of(),
                                    clock,
                                    List.of(),
                                    CorruptionDocument.NONE,
                                    0,
                                    0,
                                    List.of(),
                                    Health.HEALTHY,
                                    LagReport.UNKNOWN,
                                    Map.of(),
                                    List.of(),
                                    false));
                    assertVerdict(assess(3, 3), Verdict.DEGRADED, reason);
                });
    }

    private static Ring twoRegions() {
        List<Member> members =
                IntStream.rangeClosed(1, 6)
                        .mapToObj(i ->
                                new Member(new NodeId("n" + i), "z", 1, i <= 3 ? "home" : "east"))
                        .toList();
        return Ring.initial(members, 8);
    }

    private SafetyAssessment assessTwoRegions() {
        SafetyReport healthy = report(false, List.of(), Map.of(), StrongStatus.NONE);
        twoRegions()
                .members()
                .forEach(member ->
                        responses.putIfAbsent(
                                member.id(), new MemberResponse<>(ReplicaState.OK, healthy)));
        return SafetyAssessment.of(
                Membership.initial(twoRegions()),
                new TreeSet<>(List.of(3)),
                responses,
                _ -> announcedHealth);
    }

    @Test
    void regionThatLosesItsMajorityOrAllMembersIsNamed() {
        assertThat(assessTwoRegions().verdict()).isEqualTo(Verdict.SAFE);
        assertThat(assessTwoRegions().partitions())
                .allMatch(partition -> partition.replicas().size() == 6);

        setFailure("n4", ReplicaState.UNREACHABLE);
        setFailure("n5", ReplicaState.UNREACHABLE);
        assertVerdict(
                assessTwoRegions(),
                Verdict.DEGRADED,
                "Local quorums fail for some keys in the region east");

        setFailure("n6", ReplicaState.UNREACHABLE);
        assertVerdict(assessTwoRegions(), Verdict.DEGRADED, "The region east is unreachable");
        assertThat(assessTwoRegions().reasons()).as("no advice to replace its members").hasSize(1);
    }

    @Test
    void lagDegradesTheClusterAndIsShownForItsRegion() {
        setReport(
                "n1",
                report(
                        new LagReport(
                                List.of(new Lag("n4", Lag.Kind.STRONG, 4_500)), 7, List.of())));
        assertVerdict(assessTwoRegions(), Verdict.DEGRADED, "n4 may lack writes of strong keys");
        assertThat(describe("east")).endsWith("oldest=false, lagSeconds=5, lagKnown=true]");
        assertThat(describe("home")).endsWith("oldest=true, lagSeconds=0, lagKnown=true]");

        setFailure("n5", ReplicaState.UNREACHABLE);
        assertThat(describe("home")).endsWith("lagKnown=false]");
    }

    private String describe(String region) {
        return assessTwoRegions().regions().stream()
                .filter(element -> element.status().name().equals(region))
                .findFirst()
                .orElseThrow()
                .toString();
    }

    @Test
    void missingMetadataDegradesTheClusterUnlessItIsInFlight() {
        setReport("n1", report(new LagReport(List.of(), 8, List.of(new LagReport.Change(8, 100)))));
        assertThat(assess(3, 3).verdict()).isEqualTo(Verdict.SAFE);

        setReport(
                "n1", report(new LagReport(List.of(), 8, List.of(new LagReport.Change(8, 9_000)))));
        setReport("n2", report(LagReport.UNKNOWN));
        assertThat(assess(3, 3).reasons().getFirst().text())
                .startsWith("n3 may lack changes of the cluster metadata");
    }
}
