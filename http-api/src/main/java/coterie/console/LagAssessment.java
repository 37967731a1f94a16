package coterie.console;

import coterie.console.MemberReports.MemberResponse;
import coterie.console.SafetyAssessment.Reason;
import coterie.console.SafetyAssessment.Region;
import coterie.console.SafetyAssessment.Verdict;
import coterie.replication.api.Lag;
import coterie.replication.api.LagReport;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The part of a {@link SafetyAssessment} that concerns writes which some replica may lack. */
final class LagAssessment {

    private final Ring ring;
    private final SortedMap<NodeId, LagReport> reports = new TreeMap<>();
    private final List<Lag> lags;

    LagAssessment(Ring ring, SortedMap<NodeId, MemberResponse<SafetyReport>> responses) {
        this.ring = ring;
        responses.forEach((member, response) -> {
            SafetyReport report = response.report();
            if (report != null) {
                reports.put(member, report.lag());
            }
        });
        this.lags = LagReport.combine(reports);
    }

    /** Hints, pending repairs and members without a report have reasons of their own. */
    List<Reason> reasons() {
        return Stream.of(
                        reason(Lag.Kind.STRONG, "writes of strong keys"),
                        reason(Lag.Kind.ORDINARY, "writes of another region"),
                        reason(Lag.Kind.METADATA, "changes of the cluster metadata"))
                .flatMap(List::stream)
                .toList();
    }

    private List<Reason> reason(Lag.Kind kind, String writes) {
        List<String> members =
                lags.stream()
                        .filter(lag -> lag.kind() == kind)
                        .map(Lag::member)
                        .filter(member -> reports.containsKey(new NodeId(member)))
                        .toList();
        String text =
                "%s may lack %s. Keep all members running and connected until repair finishes."
                        .formatted(String.join(", ", members), writes);
        return members.isEmpty() ? List.of() : List.of(new Reason(Verdict.DEGRADED, text));
    }

    Region describe(RegionStatus region) {
        List<NodeId> members =
                ring.members().stream()
                        .filter(member -> member.region().equals(region.name()))
                        .map(Member::id)
                        .toList();
        boolean haveAllReported =
                ring.members().stream()
                        .filter(Member::canOwnPartitions)
                        .map(member -> reports.getOrDefault(member.id(), LagReport.UNKNOWN))
                        .noneMatch(LagReport.UNKNOWN::equals);
        return new Region(
                region,
                ring.regions().getFirst().equals(region.name()),
                Lag.longestSeconds(lags, members),
                haveAllReported && ring.regions().contains(region.name()));
    }
}
