package coterie.cli.monitor;

import coterie.document.ClusterDocument.Member;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Shortens the reasons for a large cluster's health. A zone or region that is down comes first, and
 * the hints for each target take one line.
 *
 * <p>Reasons have only a text, so one that is not recognised is kept as it is. The console's {@code
 * reasons.js} does the same.
 */
final class HealthSummary {

    /** Up to this many members, {@code status} prints every reason, and every holder of hints. */
    static final int MAX_DETAILED_MEMBERS = 5;

    private static final Pattern REGION = Pattern.compile("The region .+ is unreachable\\. .*");
    private static final Pattern HINTS =
            Pattern.compile("\\S+ holds (?<count>\\d+) hints? for (?<target>\\S+)\\. Delivery .*");

    private HealthSummary() {}

    static List<String> reasons(JsonNode safety, List<Member> members) {
        List<String> reasons =
                safety.path("reasons")
                        .valueStream()
                        .map(reason -> reason.path("text").asString())
                        .collect(Collectors.toCollection(ArrayList::new));
        if (members.size() <= MAX_DETAILED_MEMBERS) {
            return reasons;
        }
        List<String> lines =
                new ArrayList<>(reasons.stream().filter(REGION.asMatchPredicate()).toList());
        reasons.removeAll(lines);
        boolean hasRegions = members.stream().map(Member::region).distinct().count() > 1;
        zones(members, hasRegions)
                .forEach((zone, ids) -> {
                    List<String> unreachable =
                            reasons.stream()
                                    .filter(text ->
                                            ids.stream()
                                                    .anyMatch(id ->
                                                            text.startsWith(
                                                                    id + " is unreachable. ")))
                                    .toList();
                    if (ids.size() > 1 && unreachable.size() == ids.size()) {
                        reasons.removeAll(unreachable);
                        lines.add(
                                ("The zone %s is down: its %s members are unreachable (%s)."
                                                + " Restart them, or restore the network.")
                                        .formatted(zone, ids.size(), String.join(", ", ids)));
                    }
                });
        lines.addAll(withHintsSummed(reasons));
        return lines;
    }

    /** The ids in each zone. Two regions may use the same name for different zones. */
    private static Map<String, List<String>> zones(List<Member> members, boolean hasRegions) {
        return members.stream()
                .filter(member -> member.zone() != null && !member.state().equals("removed"))
                .collect(
                        Collectors.groupingBy(
                                member ->
                                        member.zone()
                                                + (hasRegions
                                                        ? " of the region " + member.region()
                                                        : ""),
                                LinkedHashMap::new,
                                Collectors.mapping(Member::id, Collectors.toList())));
    }

    /** A sum takes the place of its first part, so the most severe reasons stay first. */
    private static List<String> withHintsSummed(List<String> reasons) {
        Map<String, List<String>> groups = new LinkedHashMap<>();
        for (String text : reasons) {
            Matcher hints = HINTS.matcher(text);
            groups.computeIfAbsent(
                            hints.matches() ? hints.group("target") : text, _ -> new ArrayList<>())
                    .add(text);
        }
        List<String> lines = new ArrayList<>();
        groups.forEach((target, texts) ->
                lines.add(texts.size() == 1 ? texts.getFirst() : sum(target, texts)));
        return lines;
    }

    private static String sum(String target, List<String> texts) {
        long hints =
                texts.stream()
                        .flatMap(text -> HINTS.matcher(text).results())
                        .mapToLong(match -> Long.parseLong(match.group("count")))
                        .sum();
        return "%s members hold %s hints for %s. Delivery is automatic once that member accepts writes."
                .formatted(texts.size(), hints, target);
    }
}
