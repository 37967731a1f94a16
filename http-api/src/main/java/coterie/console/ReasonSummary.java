package coterie.console;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import coterie.console.SafetyAssessment.Reason;
import coterie.ring.Member;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Shortens the reasons of a large cluster. A region or zone that is down comes first, reasons of
 * one kind stay together, and the hints for each target become one reason.
 */
final class ReasonSummary {

    private static final int MAX_DETAILED_MEMBERS = 5;

    private ReasonSummary() {}

    /** Returns null if the cluster is small enough to show every reason. */
    static @Nullable List<Reason> of(List<Reason> reasons, Membership membership) {
        if (membership.states().size() <= MAX_DETAILED_MEMBERS) {
            return null;
        }
        List<Reason> others = new ArrayList<>(reasons);
        List<Reason> summary = new ArrayList<>(ofKind("unreachable-region", reasons));
        others.removeAll(summary);
        List<Reason> unreachable = ofKind("unreachable", reasons);
        zones(membership)
                .forEach((zone, ids) -> {
                    List<Reason> down =
                            unreachable.stream()
                                    .filter(reason -> ids.contains(reason.member()))
                                    .toList();
                    if (ids.size() > 1 && down.size() == ids.size()) {
                        others.removeAll(down);
                        // The reasons are sorted by severity.
                        summary.add(
                                SafetyTexts.unreachableZone(down.getFirst().verdict(), zone, ids));
                    }
                });
        // A group takes the place of its first reason, so the most severe ones stay first.
        others.stream()
                .collect(
                        groupingBy(
                                reason -> List.of(reason.verdict(), reason.kind()),
                                LinkedHashMap::new,
                                toList()))
                .values()
                .forEach(group -> shorten(group).forEach(summary::add));
        return summary;
    }

    private static List<Reason> ofKind(String kind, List<Reason> reasons) {
        return reasons.stream().filter(reason -> reason.kind().equals(kind)).toList();
    }

    /** The ids in each zone. Two regions may use the same name for different zones. */
    private static Map<String, List<String>> zones(Membership membership) {
        boolean hasRegions = membership.membersByRegion().size() > 1;
        Map<String, List<String>> zones = new TreeMap<>();
        membership
                .states()
                .forEach((id, state) -> {
                    Member member = membership.member(id);
                    if (member != null && state != MemberState.REMOVED) {
                        String zone =
                                member.zone()
                                        + (hasRegions ? " of the region " + member.region() : "");
                        zones.computeIfAbsent(zone, _ -> new ArrayList<>()).add(id.value());
                    }
                });
        return zones;
    }

    private static Stream<Reason> shorten(List<Reason> group) {
        if (!group.getFirst().kind().equals("hints")) {
            return group.stream()
                    .sorted(
                            Comparator.comparing(
                                    Reason::member, Comparator.nullsFirst(SafetyTexts.BY_NAME)));
        }
        return group.stream()
                .collect(
                        groupingBy(
                                reason -> Objects.requireNonNull(reason.target()),
                                () -> new TreeMap<>(SafetyTexts.BY_NAME),
                                toList()))
                .values()
                .stream()
                .map(parts -> parts.size() == 1 ? parts.getFirst() : SafetyTexts.sumOfHints(parts));
    }
}
