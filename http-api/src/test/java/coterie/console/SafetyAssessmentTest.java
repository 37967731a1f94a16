package coterie.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import coterie.console.MemberReports.MemberResponse;
import coterie.console.SafetyAssessment.Verdict;
import coterie.http.document.HintsDocument;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.StrongStatus;
import coterie.replication.membership.ClockStatus;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SafetyAssessmentTest {

    private final SortedMap<NodeId, MemberResponse<SafetyReport>> answers = new TreeMap<>();

    private static SafetyReport report(
            boolean full,
            List<HintsDocument.Target> hints,
            Map<String, Set<Integer>> unverified,
            StrongStatus strong) {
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
                ClockStatus.HEALTHY);
    }

    private void says(String member, SafetyReport report) {
        answers.put(new NodeId(member), new MemberResponse<>(ReplicaState.OK, report));
    }

    private void fails(String member, ReplicaState how) {
        answers.put(new NodeId(member), new MemberResponse<>(how, null));
    }

    /** Whoever has said nothing else is well. */
    private SafetyAssessment judged(int members, Integer... copies) {
        List<Member> all =
                IntStream.rangeClosed(1, members)
                        .mapToObj(i -> Member.of(new NodeId("n" + i)))
                        .toList();
        all.forEach(one ->
                answers.putIfAbsent(
                        one.id(),
                        new MemberResponse<>(
                                ReplicaState.OK,
                                report(false, List.of(), Map.of(), StrongStatus.NONE))));
        return SafetyAssessment.of(Ring.initial(all, 8), new TreeSet<>(List.of(copies)), answers);
    }

    private static void assertIs(SafetyAssessment safety, Verdict verdict, String firstReason) {
        assertThat(safety.verdict()).isEqualTo(verdict);
        assertThat(safety.reasons().getFirst().text()).contains(firstReason);
    }

    @Test
    void allIsSafeWhereAllAreWell() {
        assertThat(judged(4, 3).verdict()).isEqualTo(Verdict.SAFE);
        assertThat(judged(4, 3).reasons()).isEmpty();
    }

    @Test
    void oneMissingReplicaDegradesAndASecondThatIsUnverifiedPutsItsPartitionAtRisk() {
        fails("n2", ReplicaState.TIMEOUT);
        assertIs(
                judged(3, 3),
                Verdict.DEGRADED,
                "n2 is unreachable. Restart it, or replace it. It stores a replica of 8 partitions");

        says("n1", report(false, List.of(), Map.of("n3", Set.of(5)), StrongStatus.NONE));

        assertIs(judged(3, 3), Verdict.AT_RISK, "in 1 partition.");
        assertThat(judged(3, 3).partitions().get(5).unverified()).containsExactly("n3");
        assertThat(judged(3, 3).partitions().get(5).missing()).containsExactly("n2");
    }

    @Test
    void theCauseAndItsRemedyComeBeforeTheConsequences() {
        says(
                "n1",
                report(
                        false,
                        List.of(new HintsDocument.Target("n3", 3, 90, 7)),
                        Map.of(),
                        StrongStatus.NONE));
        fails("n3", ReplicaState.UNREACHABLE);
        assertThat(judged(3, 3).reasons().getFirst().text())
                .startsWith("n3 is unreachable. Restart it");

        fails("n2", ReplicaState.TIMEOUT);
        assertThat(judged(3, 3).reasons().getFirst().text())
                .startsWith("n2, n3 are unavailable. Restart them.");
    }

    @Test
    void eachNInUseIsJudgedByItself() {
        assertIs(judged(3, 1, 3), Verdict.SAFE, "one copy");
        fails("n2", ReplicaState.UNREACHABLE);

        assertIs(judged(3, 1, 3), Verdict.AT_RISK, "N = 1");
        assertIs(judged(3, 2, 3), Verdict.AT_RISK, "N = 2");
    }

    @Test
    void tooFewMembersAreNotSafe() {
        assertIs(judged(1, 3), Verdict.AT_RISK, "no second copy");
        assertIs(judged(2, 3), Verdict.DEGRADED, "only 2 members");
    }

    @Test
    void aDeadStandbyEndangersNothing() {
        fails("n9", ReplicaState.UNREACHABLE);

        assertIs(judged(3, 3), Verdict.SAFE, "n9 is unreachable");
    }

    @Test
    void anOlderVersionIsNeitherMissingNorVouchedFor() {
        fails("n2", ReplicaState.FAILED);
        fails("n3", ReplicaState.FAILED);
        assertIs(judged(3, 3), Verdict.UNKNOWN, "n2 does not report");

        fails("n3", ReplicaState.UNREACHABLE);
        assertIs(judged(3, 3), Verdict.UNKNOWN, "n2 does not report");
    }

    @Test
    void hintsFullDisksAndLostStrongKeysCount() {
        says(
                "n1",
                report(
                        false,
                        List.of(new HintsDocument.Target("n2", 3, 90, 7)),
                        Map.of(),
                        StrongStatus.NONE));
        assertIs(judged(3, 3), Verdict.DEGRADED, "n1 holds 3 hints for n2");

        says("n1", report(true, List.of(), Map.of(), StrongStatus.NONE));
        assertIs(judged(3, 3), Verdict.DEGRADED, "full disk");

        says("n3", report(false, List.of(), Map.of(), new StrongStatus(0, 0, 2, 1)));
        assertIs(judged(3, 3), Verdict.AT_RISK, "strong keys in 1 partition");
    }

    @Test
    void aCopiedDirectoryNamesTheMembersThatItWaitsFor() {
        SafetyReport waiting =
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
                        ClockStatus.HEALTHY);
        NodeId self = new NodeId("n1");

        SafetyAssessment safety =
                SafetyAssessment.of(
                        Ring.initial(List.of(Member.of(self)), 4),
                        new TreeSet<>(Set.of(1)),
                        new TreeMap<>(
                                Map.of(
                                        self,
                                        new MemberReports.MemberResponse<>(
                                                ReplicaState.OK, waiting))));

        assertThat(safety.reasons())
                .anyMatch(reason ->
                        reason.text()
                                .startsWith(
                                        "n1 runs on a copied data directory, and waits for n2 "));
    }

    @Test
    void aReportOfTheLastReleaseAwaitsNobody() throws JsonProcessingException {
        SafetyReport report = report(false, List.of(), Map.of(), StrongStatus.NONE);
        ObjectNode old = new ObjectMapper().valueToTree(report);
        old.remove("awaitedMembers");

        assertThat(SafetyReport.TOPIC.read(old.toString())).isEqualTo(report);
    }

    @Test
    void eachProblemOfAClockDegradesTheCluster() {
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
                    says(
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
                                    clock));
                    assertIs(judged(3, 3), Verdict.DEGRADED, reason);
                });
    }
}
